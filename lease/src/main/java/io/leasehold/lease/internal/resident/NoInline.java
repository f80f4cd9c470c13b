package io.leasehold.lease.internal.resident;

import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.MethodType;

/// Runs a step that the JIT compiler must not inline into its caller.
///
/// All methods on a call's path get hot together, and C2 compiles several of them, each with the whole rest of the path inlined. It does so
/// again whenever a new workload takes a new branch. Cut into steps, the path takes half the time to compile, which a new JVM with few
/// cores feels for its first seconds. Only the JDK's own classes may use `@DontInline`.
public final class NoInline {
    /// The compiler inlines through a method handle only if that is a constant.
    @SuppressWarnings({"FieldCanBeFinal", "NonFinalStaticField"})
    private static MethodHandle invoker = findInvoker();

    /// It should capture nothing, so that it is not allocated.
    public interface Step<T, X extends Exception> {
        boolean test(T target) throws X;
    }

    private NoInline() {
    }

    private static MethodHandle findInvoker() {
        try {
            return MethodHandles.lookup().findVirtual(Step.class, "test", MethodType.methodType(boolean.class, Object.class));
        } catch (ReflectiveOperationException e) {
            throw new LinkageError("a step has no method", e);
        }
    }

    /// Returns or throws what `step` does.
    @SuppressWarnings("unchecked") // The cast is erased, so it passes on unchecked exceptions too.
    public static <T, X extends Exception> boolean test(Step<T, X> step, T target) throws X {
        try {
            return (boolean) invoker.invokeExact(step, target);
        } catch (Error e) {
            throw e;
        } catch (Throwable e) {
            throw (X) e;
        }
    }

    /// Runs `step` until it returns false.
    public static <T, X extends Exception> void repeat(Step<T, X> step, T target) throws X {
        boolean goesOn;
        do {
            goesOn = test(step, target);
        } while (goesOn);
    }
}
