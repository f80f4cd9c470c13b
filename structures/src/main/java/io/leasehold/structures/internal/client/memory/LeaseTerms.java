package io.leasehold.structures.internal.client.memory;

import java.time.Duration;

/// How long the leases of a structure last, and how far those reach that it writes under.
///
/// @param term for how long a lease is granted, and by how much it is extended at half-life: when this process stops, others wait for so
///        long, and for less than twice as long where it had been extended
/// @param chunkLife longest life of a lease on a chunk, to read, after which a new one replaces it: what retired memory waits for before
///        reuse, unless the node needs it, and how long what a client remembers can be relied on
/// @param blockLife the same of a lease on an extent, to write, or on a single block
/// @param exclusiveLife longest life of an exclusive right
/// @param sharesIndex whether any session may take an INDEX block exclusively, while the one that allocated it goes on using its extent:
///        then each is written under a lease of its own, which costs a request to the node's processor
public record LeaseTerms(Duration term, Duration chunkLife, Duration blockLife, Duration exclusiveLife, boolean sharesIndex) {
    /// 1 s, 60 s, 4 s and 30 s.
    public static final LeaseTerms DEFAULT =
            new LeaseTerms(Duration.ofSeconds(1), Duration.ofSeconds(60), Duration.ofSeconds(4), Duration.ofSeconds(30), true);
    /// For a queue, through which memory passes all the time, and nothing is remembered for long, or changed but by CAS: 1 s, 2 s, 2 s and
    /// 30 s.
    public static final LeaseTerms PASSING =
            new LeaseTerms(Duration.ofSeconds(1), Duration.ofSeconds(2), Duration.ofSeconds(2), Duration.ofSeconds(30), false);

    /// These, as far as a node allows that lets no lease live for longer than `maxTerm`.
    LeaseTerms within(Duration maxTerm) {
        return new LeaseTerms(shorter(term, maxTerm), shorter(chunkLife, maxTerm), shorter(blockLife, maxTerm),
                shorter(exclusiveLife, maxTerm), sharesIndex);
    }

    LeaseTerms doubled() {
        // Duration.multipliedBy would initialise BigDecimal, which delays the first handle.
        return new LeaseTerms(term.plus(term), chunkLife.plus(chunkLife), blockLife.plus(blockLife), exclusiveLife.plus(exclusiveLife),
                sharesIndex);
    }

    private static Duration shorter(Duration life, Duration maxTerm) {
        return life.compareTo(maxTerm) < 0 ? life : maxTerm;
    }

    /// The term of an exclusive right, which is seldom held for so long that it is extended: half of others'. Who waits for the right of
    /// one that has died has the other half to finish what that one had begun, so that all go on within a term.
    Duration exclusiveTerm() {
        return term.dividedBy(2);
    }
}
