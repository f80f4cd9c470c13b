package io.leasehold.lease.internal.settings;

import io.leasehold.rdma.internal.shared.HostSystem;
import java.lang.System.Logger.Level;
import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandleProxies;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.MethodType;

/// Handles SIGHUP, which would otherwise end the JVM.
public final class Hangup {
    private static final System.Logger LOG = System.getLogger(Hangup.class.getName());

    private Hangup() {
    }

    /// Has each signal run `action` on a new thread. Windows has no such signal.
    ///
    /// `sun.misc.Signal` is the JDK's only means. Naming it in source draws a warning that cannot be suppressed, hence the reflection.
    public static void handle(Runnable action) {
        if (HostSystem.isWindows()) {
            return;
        }
        try {
            Class<?> signal = Class.forName("sun.misc.Signal");
            Class<?> handler = Class.forName("sun.misc.SignalHandler");
            MethodHandle run = MethodHandles.publicLookup().findVirtual(Runnable.class, "run", MethodType.methodType(void.class));
            signal.getMethod("handle", signal, handler).invoke(null, signal.getConstructor(String.class).newInstance("HUP"),
                    MethodHandleProxies.asInterfaceInstance(handler, MethodHandles.dropArguments(run.bindTo(action), 0, signal)));
        } catch (ReflectiveOperationException e) {
            LOG.log(Level.WARNING, "this JVM cannot handle SIGHUP; the node takes up changed files without it", e);
        }
    }
}
