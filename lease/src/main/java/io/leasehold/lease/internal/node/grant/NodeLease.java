package io.leasehold.lease.internal.node.grant;

import io.leasehold.lease.internal.node.fabric.LeaseTerms;
import io.leasehold.lease.internal.node.fabric.Opening;
import io.leasehold.lease.internal.node.fabric.WordSwap;
import io.leasehold.lease.internal.node.grant.RangeLocks.Claim;
import io.leasehold.lease.internal.node.memory.Allocation;
import io.leasehold.lease.internal.time.TimingWheel.Timer;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// What a node knows of a lease. Touched by the control thread alone, and changed by [LeaseRegister], [LeaseCommit] and
/// `Activation` only. There may be one for each block of a map, so each object that it keeps counts.
public final class NodeLease {
    /// The life of a lease.
    public enum State {
        /// Its word is being set and its range opened; the client knows nothing of it.
        BEGINNING,
        /// Granted.
        LIVE,
        /// To be ended by the next commit, unless that finds that the client has extended it.
        ENDING,
        /// Its key is dead.
        ENDED
    }

    /// Grows with every grant; a lease with a smaller id is older. Boxed once for the three tables that it is a key of.
    public final Long id;
    final NodeSession session;
    public final Allocation space;
    public final LeaseTerms terms;
    final Claim<PendingGrant> claim;
    final int word;
    final int era;
    final WordSwap swap;
    final Timer<Runnable> timer;
    /// Those who wait for its end, whatever it ends for.
    private List<Runnable> onEnded = List.of();

    public State state = State.BEGINNING;
    /// What opens its range, if something does: nothing between the loss of a queue pair and the next activation.
    public @Nullable Opening opening;
    /// The units that its word held when the node last looked.
    int units;
    long beginNanos;
    long endNanos;
    /// Whether it ends even if the client has extended it.
    boolean forced;
    /// Whether the node ends it without its holder knowing.
    boolean isRevoked;
    /// Whether its deadline cannot move any more: the node has closed its word.
    boolean isFinal;
    /// Whether an upgrade of it was ever asked for, which may still be waiting.
    boolean hasUpgrades;

    NodeLease(long id, PendingGrant grant, LeaseTerms terms, Claim<PendingGrant> claim, int word, Consumer<NodeLease> due) {
        this.id = id;
        this.claim = claim;
        this.word = word;
        session = grant.session;
        space = grant.space;
        this.terms = terms;
        era = session.row.era(word);
        swap = session.row.swap(word);
        units = terms.units();
        timer = new Timer<>(() -> due.accept(this));
    }

    /// The lease was granted at `nowNanos`.
    void begin(long nowNanos) {
        state = State.LIVE;
        beginNanos = nowNanos;
        endNanos = nowNanos + terms.lifeNanos();
    }

    /// Whether the node has not decided to end it. One that is due may have been extended.
    public boolean mayLiveOn() {
        return !forced && (state == State.LIVE || state == State.ENDING);
    }

    /// Has `action` run when the lease has ended.
    void whenEnded(Runnable action) {
        if (onEnded.isEmpty()) {
            onEnded = new ArrayList<>(1);
        }
        onEnded.add(action);
    }

    /// Tells those who wait for its end.
    void tellEnded() {
        onEnded.forEach(Runnable::run);
    }

    /// When it ends if its word holds `wordUnits`: what the client asks for, but never beyond its longest life.
    long deadlineNanos(int wordUnits) {
        long asked = Integer.toUnsignedLong(wordUnits);
        // Compared by division: the product of a scribbled number and the unit may overflow.
        return asked > terms.lifeNanos() / terms.unitNanos() ? endNanos : beginNanos + asked * terms.unitNanos();
    }
}
