package io.leasehold.examples.crawl;

import io.leasehold.lease.LeaseException;
import io.leasehold.lease.OutcomeUnknownException;

/// Repeats a step that an outage has failed. The failed attempt may have taken effect, so the step must be harmless to repeat.
final class Retry {
    /// A handle has itself tried for up to 10 s before it fails.
    private static final int ATTEMPTS = 6;

    interface Call<T> {
        T call() throws InterruptedException;
    }

    interface Step {
        void run() throws InterruptedException;
    }

    private Retry() {
    }

    static <T> T call(Call<T> call) throws InterruptedException {
        for (int attempt = 1; ; attempt++) {
            try {
                return call.call();
            } catch (LeaseException e) {
                if (attempt == ATTEMPTS || !(e.isRetryable() || e instanceof OutcomeUnknownException)) {
                    throw e;
                }
                System.err.println("trying again after: " + e.getMessage());
            }
        }
    }

    static void run(Step step) throws InterruptedException {
        boolean _ = call(() -> {
            step.run();
            return true;
        });
    }
}
