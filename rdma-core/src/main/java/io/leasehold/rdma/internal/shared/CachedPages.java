package io.leasehold.rdma.internal.shared;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.invoke.MethodHandle;
import java.nio.file.Path;
import java.util.Set;

/// Has Linux drop a file from its page cache, so that the next read comes from the disk. Thread-safe.
public final class CachedPages {
    /// The constants below hold on these systems.
    private static final boolean IS_KNOWN_SYSTEM = System.getProperty("os.name").equals("Linux")
            && Set.of("amd64", "x86_64", "aarch64").contains(System.getProperty("os.arch"));
    private static final int O_RDONLY_CLOEXEC = 0x80000;
    private static final int POSIX_FADV_DONTNEED = 4;

    private CachedPages() {
    }

    /// Drops the pages that the disk has too, and so loses no write. It does nothing on other systems, without native access, or if the
    /// file cannot be opened. Like any closing of a file, it ends this process's locks on it.
    public static void drop(Path file) {
        if (!IS_KNOWN_SYSTEM || !CachedPages.class.getModule().isNativeAccessEnabled()) {
            return;
        }
        try (Arena arena = Arena.ofConfined()) {
            int descriptor = (int) Calls.OPEN.invokeExact(arena.allocateFrom(file.toString()), O_RDONLY_CLOEXEC);
            if (descriptor >= 0) {
                int _ = (int) Calls.ADVISE.invokeExact(descriptor, 0L, 0L, POSIX_FADV_DONTNEED);
                int _ = (int) Calls.CLOSE.invokeExact(descriptor);
            }
        } catch (Throwable e) {
            throw new IllegalStateException("cannot drop the cached pages of " + file, e);
        }
    }

    /// They are linked at their first use.
    private static final class Calls {
        static final MethodHandle OPEN =
                link("open", FunctionDescriptor.of(JAVA_INT, ADDRESS, JAVA_INT), Linker.Option.firstVariadicArg(2));
        static final MethodHandle ADVISE = link("posix_fadvise", FunctionDescriptor.of(JAVA_INT, JAVA_INT, JAVA_LONG, JAVA_LONG, JAVA_INT));
        static final MethodHandle CLOSE = link("close", FunctionDescriptor.of(JAVA_INT, JAVA_INT));

        @SuppressWarnings("restricted")
        private static MethodHandle link(String name, FunctionDescriptor signature, Linker.Option... options) {
            Linker linker = Linker.nativeLinker();
            return linker.downcallHandle(linker.defaultLookup().findOrThrow(name), signature, options);
        }
    }
}
