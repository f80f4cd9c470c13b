package io.leasehold.spring;

import java.util.function.Consumer;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/// Has changes wait for the commit of Spring's transaction, if the thread has one. Only this class needs `spring-tx`.
final class TransactionCommits implements Commits {
    @Override
    public void after(Runnable change, Consumer<Boolean> otherwise) {
        if (defers()) {
            TransactionSynchronizationManager.registerSynchronization(new Waiting(change, otherwise));
        } else {
            change.run();
        }
    }

    @Override
    public boolean defers() {
        return TransactionSynchronizationManager.isSynchronizationActive();
    }

    private static final class Waiting implements TransactionSynchronization {
        private final Runnable change;
        private final Consumer<Boolean> otherwise;
        private boolean hasRun;

        Waiting(Runnable change, Consumer<Boolean> otherwise) {
            this.change = change;
            this.otherwise = otherwise;
        }

        /// The application's own callbacks may read the cache.
        @Override
        public int getOrder() {
            return HIGHEST_PRECEDENCE;
        }

        @Override
        public void afterCommit() {
            hasRun = true;
            change.run();
        }

        /// A change from within another `afterCommit` gets only this call.
        @Override
        public void afterCompletion(int status) {
            if (status != STATUS_COMMITTED) {
                otherwise.accept(status == STATUS_UNKNOWN);
            } else if (!hasRun) {
                change.run();
            }
        }
    }
}
