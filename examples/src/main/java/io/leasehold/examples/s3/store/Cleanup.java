package io.leasehold.examples.s3.store;

import io.leasehold.examples.s3.protocol.S3Exception;
import io.leasehold.lease.LeaseException;
import java.io.IOException;
import java.lang.System.Logger.Level;

/// Runs the steps that only free memory. Their failure must not change a response, and the reclaimer makes up for it.
final class Cleanup {
    private static final System.Logger LOG = System.getLogger(Cleanup.class.getName());

    private Cleanup() {
    }

    static void attempt(Runnable step) {
        try {
            step.run();
        } catch (LeaseException | S3Exception e) {
            LOG.log(Level.DEBUG, "a cleanup is left to the reclaimer", e);
        }
    }

    /// Undoes the writes before `failure`, unless the failed one may have taken effect or may still do so.
    static void attemptAfter(Exception failure, Runnable undo) {
        if (failure instanceof IOException || failure instanceof S3Exception
                || (failure instanceof LeaseException remote && remote.effect() == LeaseException.Effect.NONE)) {
            attempt(undo);
        }
    }
}
