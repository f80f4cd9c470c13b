package io.leasehold.simulation;

import io.leasehold.lease.AccessDeniedException;
import io.leasehold.lease.AccessRight;
import io.leasehold.lease.Batch;
import io.leasehold.lease.Lease;
import io.leasehold.lease.LeaseExpiredException;
import io.leasehold.lease.LeaseMode;
import io.leasehold.lease.LeaseRequest;
import io.leasehold.lease.RemoteAddress;
import io.leasehold.testkit.history.Linearizability;
import io.leasehold.testkit.history.Operation.Kind;
import io.leasehold.testkit.history.Specification;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.time.Duration;
import java.util.Arrays;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;

/// Leases by themselves: on memory with a name, which everybody opens.
final class LeaseScenario {
    private static final long NONE = Client.NONE;
    private static final int PAGE_BYTES = 256;
    private static final int WORDS = 2;
    /// Several packets on the hostile fabric.
    private static final int LONG_WRITE_BYTES = 1024;
    private static final int OVERWRITES_MAX = 8;
    private static final double STRAY_MAX = 0.9;

    private final Stage stage;

    LeaseScenario(Stage stage) {
        this.stage = stage;
    }

    /// Whoever holds an exclusive lease reads what it wrote itself, until the lease has ended.
    void playExclusive(int clients, int deathsMax) {
        for (int i = 0; i < clients; i++) {
            // A clock that is far too slow: such a client learns of the end from the device alone.
            boolean isStray = i == 0 && stage.chance().nextBoolean();
            stage.play(isStray ? stage.client("stray", -stage.chance().nextDouble(STRAY_MAX)) : stage.client("client"), this::hold);
        }
        new Misfortunes(stage, deathsMax).happen();
        stage.awaitClients();
    }

    /// Words behave as words do, whatever becomes of leases and connections.
    void playWords(int clients, int deathsMax) {
        for (int i = 0; i < clients; i++) {
            stage.play(stage.client("client"), this::touchWord);
        }
        new Misfortunes(stage, deathsMax).happen();
        stage.awaitClients();
        checkWords();
    }

    /// The same, and the node is killed meanwhile: the words of each run are others.
    void playRestart(int clients) {
        for (int i = 0; i < clients; i++) {
            stage.play(stage.client("client"), this::touchWord);
        }
        LockSupport.parkNanos(1 + stage.chance().nextLong(2_000_000));
        stage.restartNode();
        stage.awaitClients();
        checkWords();
    }

    private void checkWords() {
        Client auditor = stage.client("auditor");
        stage.alone(auditor, () -> auditor.insists(() -> {
            try (Lease lease = words(auditor, Duration.ofSeconds(1))) {
                for (int word = 0; word < WORDS; word++) {
                    look(auditor, lease, word);
                }
            }
        }));
        Linearizability.checkEach(stage.history(), Specification.WORD);
    }

    private RemoteAddress page(Client client) {
        return client.opened(session -> session.openOrCreate("page", PAGE_BYTES).address());
    }

    private Duration term(Client client) {
        return Duration.ofNanos(100_000 + client.chance.nextLong(5_000_000));
    }

    private void hold(Client client) {
        if (client.chance.nextInt(4) > 0) {
            holdPage(client);
            return;
        }
        RemoteAddress own = client.session().allocate(LONG_WRITE_BYTES);
        try (Lease lease = client.session().acquireWrite(own, LONG_WRITE_BYTES, term(client))) {
            for (int i = 0; i < OVERWRITES_MAX; i++) {
                readAndOverwrite(client, lease, own);
            }
        } finally {
            client.session().free(own);
        }
    }

    /// A READ does not see the WRITE behind it, and a WRITE that is reported to have had no effect has not left its first packet.
    private void readAndOverwrite(Client client, Lease lease, RemoteAddress own) {
        long[] words = new long[LONG_WRITE_BYTES / Long.BYTES];
        long value = client.chance.nextLong();
        Arrays.fill(words, value);
        try (Batch batch = client.session().batch()) {
            int read = batch.read(lease, 0, Long.BYTES);
            batch.write(lease, 0, MemorySegment.ofArray(words));
            batch.execute();
            if (batch.data(read).get(ValueLayout.JAVA_LONG, 0) == value) {
                throw new AssertionError(client.process + " read the later write of the same batch");
            }
        } catch (LeaseExpiredException | AccessDeniedException e) {
            lease.close();
            try (Lease again = client.session().acquireRead(own, LONG_WRITE_BYTES, Duration.ofSeconds(1))) {
                again.read(0, MemorySegment.ofArray(words));
            }
            if (words[0] == value) {
                throw new AssertionError(client.process + " was told that its write changed nothing, but it did", e);
            }
            throw e;
        }
    }

    private void holdPage(Client client) {
        RemoteAddress page = page(client);
        // Half of it, any quarter of it or all: conflicts are about bytes.
        int length = PAGE_BYTES >> client.chance.nextInt(3);
        int offset = length * client.chance.nextInt(PAGE_BYTES / length);
        long mine = client.newValue();
        try (Lease lease = client.session().acquire(LeaseRequest.write(page.plus(offset), length, term(client)))) {
            stage.simulation().note(client.process, "holds " + length + " bytes at " + offset + " for " + mine);
            MemorySegment buffer = MemorySegment.ofArray(new long[length / Long.BYTES]);
            for (int look = 0; look < 3; look++) {
                buffer.fill((byte) 0);
                for (int at = 0; at < length; at += Long.BYTES) {
                    buffer.set(ValueLayout.JAVA_LONG_UNALIGNED, at, mine + look);
                }
                lease.write(0, buffer);
                lease.read(0, buffer);
                for (int at = 0; at < length; at += Long.BYTES) {
                    long seen = buffer.get(ValueLayout.JAVA_LONG_UNALIGNED, at);
                    if (seen != mine + look) {
                        throw new AssertionError(client.process + " holds an exclusive lease, wrote " + (mine + look) + " and reads "
                                + seen);
                    }
                }
                if (client.chance.nextBoolean()) {
                    lease.extend(term(client));
                }
            }
        } catch (LeaseExpiredException e) {
            stage.simulation().note(client.process, "lost it");
        } catch (AccessDeniedException e) {
            if (!client.isStray) {
                throw new AssertionError(client.process + " was refused before its deadline", e);
            }
        }
    }

    private Lease words(Client client, Duration term) {
        return client.session().acquire(LeaseRequest.of(page(client), WORDS * Long.BYTES,
                Set.of(AccessRight.READ, AccessRight.ATOMIC), LeaseMode.SHARED, term));
    }

    private void touchWord(Client client) {
        try (Lease lease = words(client, term(client))) {
            for (int i = client.chance.nextInt(4); i >= 0; i--) {
                int word = client.chance.nextInt(WORDS);
                long offset = (long) word * Long.BYTES;
                long value = client.newValue();
                switch (client.chance.nextInt(3)) {
                    case 0 -> client.does(Kind.FETCH_AND_ADD, name(client, word), value, NONE, () -> lease.fetchAndAdd(offset, value));
                    case 1 -> look(client, lease, word);
                    default -> {
                        long seen = look(client, lease, word);
                        client.does(Kind.COMPARE_AND_SWAP, name(client, word), seen, value,
                                () -> lease.compareAndSwap(offset, seen, value));
                    }
                }
            }
        }
    }

    private long look(Client client, Lease lease, int word) {
        MemorySegment into = MemorySegment.ofArray(new long[1]);
        return client.does(Kind.GET, name(client, word), NONE, NONE, () -> {
            lease.read((long) word * Long.BYTES, into);
            return into.get(ValueLayout.JAVA_LONG_UNALIGNED, 0);
        });
    }

    /// Each run of the node has words of its own.
    private static String name(Client client, int word) {
        return "word " + word + " of run " + Long.toHexString(client.session().epoch());
    }
}
