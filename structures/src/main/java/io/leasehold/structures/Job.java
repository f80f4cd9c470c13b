package io.leasehold.structures;

import com.google.common.base.Preconditions;
import io.leasehold.structures.internal.work.Element;
import io.leasehold.structures.internal.work.WorkOperation;
import io.leasehold.structures.internal.work.WorkResult;
import io.leasehold.structures.internal.work.WorkShape;
import io.leasehold.structures.internal.work.WorkStore;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.List;

/// One delivery from a [RemoteWorkQueue], or a job that a scan has seen. Thread-safe.
///
/// Each method that settles or renews a delivery takes one round trip, and returns whether the consumer still held the job. It does not
/// after the visibility timeout, or once it has settled the delivery, so repeating a call whose outcome is unknown is harmless. For a job
/// from a scan these methods throw [IllegalStateException].
///
/// @param <E> the value
public final class Job<E> {
    final WorkStore.Target queue;
    final Element element;
    private final Codec<E> codec;
    private final long id;
    /// 0 if it comes from a scan.
    private final long receipt;

    Job(WorkStore.Target queue, Codec<E> codec, WorkResult.Found found, long receipt) {
        this.queue = queue;
        this.codec = codec;
        this.receipt = receipt;
        id = found.id();
        element = found.element();
    }

    /// A number that no other job of this queue has had. All deliveries have the same, but a restore from a dump assigns new ones.
    public long id() {
        return id;
    }

    /// Decodes a new copy of the value, and throws what the codec throws. The delivery can be settled either way.
    public E value() {
        return codec.decode(MemorySegment.ofArray(element.bytes()).asReadOnly());
    }

    /// A copy of the encoded value.
    public byte[] bytes() {
        return element.bytes().clone();
    }

    /// How often the queue has delivered it, including this time. Deliveries as a dead letter do not count.
    public int deliveries() {
        return element.deliveries();
    }

    /// Whether it was a dead letter when it was received or scanned.
    public boolean isDeadLetter() {
        return element.isDead();
    }

    /// Removes the job for good.
    public boolean acknowledge() {
        return settle(WorkOperation.Verdict.ACKNOWLEDGE, 0);
    }

    /// As [#release(Duration)], without a delay.
    public boolean release() {
        return release(Duration.ZERO);
    }

    /// Gives the job back for another delivery after `delay`. After its last delivery it becomes a dead letter at once, and a dead letter
    /// stays one.
    public boolean release(Duration delay) {
        return settle(WorkOperation.Verdict.RELEASE, WorkShape.micros(delay));
    }

    /// Restarts the visibility timeout.
    public boolean renew() {
        return settle(WorkOperation.Verdict.RENEW, 0);
    }

    /// Makes the job a dead letter now, whatever deliveries it has left.
    public boolean reject() {
        return settle(WorkOperation.Verdict.REJECT, 0);
    }

    /// Puts the job, usually a dead letter, at the end of the queue with a delivery count of 0.
    public boolean redrive() {
        return settle(WorkOperation.Verdict.REDRIVE, 0);
    }

    private boolean settle(WorkOperation.Verdict verdict, long delayMicros) {
        return ((WorkResult.Done) queue.run(new WorkOperation.Settle(verdict, delayMicros, List.of(receipt())), true)).count() > 0;
    }

    WorkOperation.Receipt receipt() {
        Preconditions.checkState(receipt != 0, "job %s comes from a scan; only one that was received can be settled", id);
        return new WorkOperation.Receipt(id, receipt);
    }

    @Override
    public String toString() {
        return "Job[id=" + id + ", deliveries=" + deliveries() + (isDeadLetter() ? ", dead letter]" : "]");
    }
}
