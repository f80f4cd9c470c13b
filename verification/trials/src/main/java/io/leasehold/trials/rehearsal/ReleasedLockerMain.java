package io.leasehold.trials.rehearsal;

import io.leasehold.lease.LeaseException;
import io.leasehold.lease.SessionOptions;
import io.leasehold.rdma.DeviceOptions;
import io.leasehold.rdma.Link;
import io.leasehold.structures.Leasehold;
import io.leasehold.structures.RemoteLock;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;

/// The process of a [ReleasedLocker]. It runs on the jars of 0.5.0, so it may use only what those have.
final class ReleasedLockerMain {
    static final String LOCK = "lock";
    static final String UNLOCK = "unlock";
    static final String DONE = "done";
    static final String FAILED = "failed";

    private ReleasedLockerMain() {
    }

    /// Takes the nodes' addresses, the link, and the certificate authority or an empty string. It reads the name of the lock, and then
    /// responds to each order with a line.
    public static void main(String[] arguments) throws InterruptedException {
        SessionOptions options = SessionOptions.defaults().withDevice(DeviceOptions.soft().withLinks(Link.valueOf(arguments[1])));
        try (Leasehold client = Credentials.identify(Leasehold.builder().nodes(arguments[0]).options(options), Credentials.APPLICATION,
                arguments[2].isEmpty() ? null : Path.of(arguments[2])).lazy().connect()) {
            RemoteLock lock = client.lock(IO.readln());
            for (String order = IO.readln(); order != null; order = IO.readln()) {
                IO.println(obey(lock, order));
            }
        }
    }

    private static String obey(RemoteLock lock, String order) throws InterruptedException {
        try {
            if (order.equals(LOCK)) {
                return lock.tryLock(300, TimeUnit.MILLISECONDS) ? Long.toString(lock.token()) : FAILED;
            }
            lock.unlock();
            return DONE;
        } catch (LeaseException _) {
            return FAILED;
        }
    }
}
