package io.leasehold.testsupport.internal;

import org.opentest4j.TestAbortedException;

/// The failure of a test that asks for the shared-memory link on a system that has none. On Linux no failure counts as one.
final class SharedMemoryRefusal {
    private static final String REASON = "the shared-memory link needs Linux";

    private SharedMemoryRefusal() {
    }

    static boolean isIn(Throwable failure) {
        return isIn(failure, System.getProperty("os.name"));
    }

    static boolean isIn(Throwable failure, String system) {
        Throwable cause = failure.getCause();
        return !system.equals("Linux")
                && (failure.toString().contains("it needs the futex of Linux") || (cause != null && isIn(cause, system)));
    }

    static Throwable skip() {
        return new TestAbortedException(REASON);
    }

    static boolean isSkip(Throwable outcome) {
        return outcome instanceof TestAbortedException && REASON.equals(outcome.getMessage());
    }
}
