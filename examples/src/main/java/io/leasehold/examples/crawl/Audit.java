package io.leasehold.examples.crawl;

import io.leasehold.structures.Codec;
import io.leasehold.structures.Leasehold;
import io.leasehold.structures.RemoteTopic;
import io.leasehold.structures.Subscription;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;

/// Checks the crawl, and is no part of what an application needs. Each worker publishes what it has held, and reads what all have.
final class Audit {
    /// The sender has held one of `limit` of `what` throughout this time. Each sender numbers its claims from 1.
    record Claim(UUID sender, int number, String what, int limit, long fromMillis, long untilMillis) {}

    private final UUID sender = UUID.randomUUID();
    private final InstantSource clock;
    private final RemoteTopic<Claim> topic;
    private final Subscription subscription;
    private final Map<String, List<Claim>> claims = new TreeMap<>();
    private final Map<UUID, Integer> lastNumbers = new HashMap<>();
    private int sent;
    private int missed;
    private int gaps;

    Audit(Leasehold client, String run, int replicas, InstantSource clock) {
        this.clock = clock;
        topic = client.topic(run + ".claims", Codec.ofRecord(Claim.class)).replicas(replicas).open();
        subscription = topic.subscribeAfter(0, (claim, _) -> receive(claim), this::countGap);
    }

    long millis() {
        return clock.millis();
    }

    /// Publishes a claim. Only one thread may call it.
    void claim(String what, int limit, long fromMillis, long untilMillis) throws InterruptedException {
        Claim claim = new Claim(sender, ++sent, what, limit, fromMillis, untilMillis);
        Retry.run(() -> topic.publish(claim));
    }

    private synchronized void receive(Claim claim) {
        int last = lastNumbers.getOrDefault(claim.sender(), 0);
        // A retry may have published it twice.
        if (claim.number() > last) {
            missed += claim.number() - last - 1;
            lastNumbers.put(claim.sender(), claim.number());
            claims.computeIfAbsent(claim.what(), _ -> new ArrayList<>()).add(claim);
        }
    }

    private synchronized void countGap() {
        gaps++;
    }

    /// Prints the findings, and returns whether every limit has held and no message is missing without a gap.
    boolean report() throws InterruptedException {
        Retry.run(subscription::catchUp);
        synchronized (this) {
            int missing = missed + sent - lastNumbers.getOrDefault(sender, 0);
            System.out.println("messages: " + missing + " missing, " + gaps + " gaps reported");
            boolean isRight = missing == 0 || gaps > 0;
            for (List<Claim> alike : claims.values()) {
                long most = alike.stream().mapToLong(claim -> heldAt(alike, claim.fromMillis())).max().orElse(0);
                System.out.println(alike.getFirst().what() + ": at most " + most + " of " + alike.getFirst().limit());
                isRight &= most <= alike.getFirst().limit();
            }
            return isRight;
        }
    }

    private static long heldAt(List<Claim> alike, long millis) {
        return alike.stream().filter(claim -> claim.fromMillis() <= millis && millis < claim.untilMillis()).count();
    }
}
