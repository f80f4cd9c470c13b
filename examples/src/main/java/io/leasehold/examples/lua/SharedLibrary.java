package io.leasehold.examples.lua;

import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.util.HashMap;
import java.util.Map;

/// A loaded ELF64 library, whose calls to other libraries can be redirected as `LD_PRELOAD` would, but for this library alone.
final class SharedLibrary {
    /// Global, because Lua's C modules expect to find the interpreter's functions.
    private static final int RTLD_NOW_GLOBAL = 0x102;
    private static final int RTLD_DI_LINKMAP = 2;
    private static final int PROT_READ_WRITE = 3;
    private static final long PAGE_BYTES = 4096;
    // From link.h and elf.h.
    private static final int LINK_MAP_DYNAMIC = 16;
    private static final int DYNAMIC_BYTES = 16;
    private static final int RELOCATION_BYTES = 24;
    private static final int SYMBOL_BYTES = 24;
    private static final long DT_PLTRELSZ = 2;
    private static final long DT_STRTAB = 5;
    private static final long DT_SYMTAB = 6;
    private static final long DT_RELA = 7;
    private static final long DT_RELASZ = 8;
    private static final long DT_JMPREL = 23;

    private final C c;
    private final long handle;
    private final long base;
    private final Map<Long, Long> dynamic = new HashMap<>();

    /// @throws UnsupportedOperationException if the library is not installed
    SharedLibrary(C c, String name) {
        this.c = c;
        try (Arena arena = Arena.ofConfined()) {
            handle = c.call(C.function("dlopen"), C.string(arena, name), RTLD_NOW_GLOBAL);
            if (handle == 0) {
                throw new UnsupportedOperationException("cannot load " + name + "; Debian has it in the package liblua5.4-0");
            }
            MemorySegment linkMap = arena.allocate(JAVA_LONG);
            c.call(C.function("dlinfo"), handle, RTLD_DI_LINKMAP, linkMap.address());
            long map = linkMap.get(JAVA_LONG, 0);
            base = C.word(map);
            for (long entry = C.word(map + LINK_MAP_DYNAMIC); C.word(entry) != 0; entry += DYNAMIC_BYTES) {
                dynamic.put(C.word(entry), C.word(entry + Long.BYTES));
            }
        }
    }

    long function(String name) {
        try (Arena arena = Arena.ofConfined()) {
            long function = c.call(C.function("dlsym"), handle, C.string(arena, name));
            if (function == 0) {
                throw new UnsupportedOperationException("the library has no function " + name);
            }
            return function;
        }
    }

    /// Replaces imported functions, by their names, in the library's global offset table. Its code and its file stay as they are.
    void redirect(Map<String, Long> replacements) {
        redirect(DT_JMPREL, DT_PLTRELSZ, replacements);
        redirect(DT_RELA, DT_RELASZ, replacements);
    }

    private void redirect(long tableTag, long sizeTag, Map<String, Long> replacements) {
        for (long offset = 0; offset < dynamic.getOrDefault(sizeTag, 0L); offset += RELOCATION_BYTES) {
            long relocation = table(tableTag) + offset;
            long symbol = table(DT_SYMTAB) + (C.word(relocation + Long.BYTES) >>> Integer.SIZE) * SYMBOL_BYTES;
            long name = table(DT_STRTAB) + C.memory(symbol, Integer.BYTES).get(JAVA_INT, 0);
            Long replacement = replacements.get(C.memory(name, Integer.MAX_VALUE).getString(0));
            if (replacement != null) {
                long slot = base + C.word(relocation);
                // The loader makes the table read-only if the library was linked with full RELRO.
                if ((int) c.call(C.function("mprotect"), slot & -PAGE_BYTES, PAGE_BYTES, PROT_READ_WRITE) != 0) {
                    throw new UnsupportedOperationException("cannot redirect the library's imports: errno " + c.lastError());
                }
                C.memory(slot, Long.BYTES).set(JAVA_LONG, 0, replacement);
            }
        }
    }

    /// The loader relocates these entries only if the dynamic section is writable.
    private long table(long tag) {
        long address = dynamic.getOrDefault(tag, 0L);
        return address < base ? base + address : address;
    }
}
