package io.leasehold.testsupport.internal;

import java.lang.reflect.Constructor;
import java.lang.reflect.Method;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.InvocationInterceptor;
import org.junit.jupiter.api.extension.ReflectiveInvocationContext;

/// Skips a test that meets a [SharedMemoryRefusal]. JUnit finds it as a service.
///
/// Many tests take the link as a parameter, so a condition on the method would skip their other links too.
public final class SharedMemorySkip implements InvocationInterceptor {
    /// JUnit creates it.
    public SharedMemorySkip() {
    }

    private static <T> T proceed(Invocation<T> invocation) throws Throwable {
        try {
            return invocation.proceed();
        } catch (Exception | AssertionError failure) {
            throw SharedMemoryRefusal.isIn(failure) ? SharedMemoryRefusal.skip() : failure;
        }
    }

    @Override
    public <T> T interceptTestClassConstructor(Invocation<T> invocation, ReflectiveInvocationContext<Constructor<T>> constructor,
            ExtensionContext context) throws Throwable {
        return proceed(invocation);
    }

    @Override
    public void interceptBeforeEachMethod(Invocation<Void> invocation, ReflectiveInvocationContext<Method> method,
            ExtensionContext context) throws Throwable {
        proceed(invocation);
    }

    @Override
    public void interceptTestMethod(Invocation<Void> invocation, ReflectiveInvocationContext<Method> method, ExtensionContext context)
            throws Throwable {
        proceed(invocation);
    }

    @Override
    public void interceptTestTemplateMethod(Invocation<Void> invocation, ReflectiveInvocationContext<Method> method,
            ExtensionContext context) throws Throwable {
        proceed(invocation);
    }

    /// After a skip, the method may miss what it is to close.
    @Override
    public void interceptAfterEachMethod(Invocation<Void> invocation, ReflectiveInvocationContext<Method> method,
            ExtensionContext context) throws Throwable {
        try {
            invocation.proceed();
        } catch (RuntimeException failure) {
            if (context.getExecutionException().filter(SharedMemoryRefusal::isSkip).isEmpty()) {
                throw failure;
            }
        }
    }
}
