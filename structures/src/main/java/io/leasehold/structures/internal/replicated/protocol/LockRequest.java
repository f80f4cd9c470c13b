package io.leasehold.structures.internal.replicated.protocol;

import com.google.common.base.Preconditions;
import io.leasehold.lease.AccessPolicy;
import io.leasehold.lease.internal.names.ReservedNames;
import java.nio.charset.StandardCharsets;
import java.util.UUID;

/// Says what a client asks of the leader of the catalogue about locks. Each may run twice, and its answer is a `Lock` unless it says
/// otherwise.
public sealed interface LockRequest {
    /// As for an unreplicated lock, whose name and prefix must fit 255 bytes.
    int NAME_BYTES_MAX = 250;
    /// The shortest term of a replicated hold. An unreplicated one lasts as long after [#PROBE] has found that locks are not replicated.
    int TERM_MILLIS = 4500;
    /// Asks through the log whether locks are replicated. If so the answer is `Data`, the [Layout], and otherwise a `Listing`. A member of
    /// 0.2.0 takes it for a look-up, and so gives the right answer too.
    Command PROBE = Command.repeatable(1, new Operation.Find(""));

    /// Takes a lock that is free, or renews it if `holder` has it.
    ///
    /// @param holder a secret of one acquisition
    record Acquire(String name, UUID holder) implements LockRequest {
    }

    /// Starts the term of a hold anew.
    record Renew(String name, UUID holder, long token) implements LockRequest {
    }

    /// Ends a hold.
    record Release(String name, UUID holder, long token) implements LockRequest {
    }

    /// Ends the hold of another client.
    record Destroy(String name, long token) implements LockRequest {
    }

    /// Waits until a lock is free, for about a second at most. It adds nothing to the log.
    record Await(String name, int millis) implements LockRequest {
    }

    /// Asks for the held locks that the caller may read: `Data`, a list of up to `most` names, beginning with `from`.
    record Names(String from, int most) implements LockRequest {
    }

    /// Says whether the cluster's locks are replicated.
    record Replicate(boolean isOn) implements LockRequest {
    }

    /// Makes all later tokens greater than `token`. A leader of 0.4.0 refuses it as unknown.
    record Floor(long token) implements LockRequest {
    }

    /// Asks who holds a lock: `Data`, a list with its principal and token, or an empty one. A leader of 0.5.0 refuses it as unknown.
    record Holder(String name) implements LockRequest {
    }

    /// Carries a `HoldRequest`: `Data`, the version of the layout and a `HoldResponse`. The node [declines][Response#isDeclined] it while
    /// a member may be of 0.5.0 or earlier, or locks are not replicated.
    @SuppressWarnings("ArrayRecordComponent") // It is not copied, and no code compares requests.
    record OnHolds(byte[] request) implements LockRequest {
    }

    /// Asks, for a member, whether the leader may grant locks: `Data`, the [LogPosition] of its last entry. Otherwise it declines.
    record Vouch() implements LockRequest {
    }

    /// Has the catalogue's log say, for a member, that no node of 0.5.0 can be a member any more: `Value`. The leader declines while one
    /// may be.
    record Revise() implements LockRequest {
    }

    static boolean isName(String name) {
        return !name.isEmpty() && name.getBytes(StandardCharsets.UTF_8).length <= NAME_BYTES_MAX;
    }

    /// What the node's policy is asked about.
    static AccessPolicy.Target target(String name) {
        return new AccessPolicy.Target(AccessPolicy.Kind.NAMED, ReservedNames.LOCK_PREFIX + name);
    }

    static LockRequest decode(Decoder in) {
        int code = in.u8();
        return switch (code) {
            case 1 -> new Acquire(name(in), in.uuid());
            case 2 -> new Renew(name(in), in.uuid(), in.i64());
            case 3 -> new Release(name(in), in.uuid(), in.i64());
            case 4 -> new Destroy(name(in), in.i64());
            case 5 -> new Await(name(in), in.i32());
            case 6 -> new Names(in.text(), in.i32());
            case 7 -> new Replicate(in.bool());
            case 8 -> new Floor(in.i64());
            case 9 -> new Holder(name(in));
            case 10 -> new OnHolds(in.bytes());
            case 11 -> new Vouch();
            case 12 -> new Revise();
            default -> throw Decoder.unknown("lock request", code);
        };
    }

    private static String name(Decoder in) {
        String name = in.text();
        Preconditions.checkArgument(isName(name), "the name of a lock must have 1 to %s bytes", NAME_BYTES_MAX);
        return name;
    }

    default void encode(Encoder out) {
        switch (this) {
            case Acquire acquire -> out.u8(1).text(acquire.name).uuid(acquire.holder);
            case Renew renew -> out.u8(2).text(renew.name).uuid(renew.holder).i64(renew.token);
            case Release release -> out.u8(3).text(release.name).uuid(release.holder).i64(release.token);
            case Destroy destroy -> out.u8(4).text(destroy.name).i64(destroy.token);
            case Await await -> out.u8(5).text(await.name).i32(await.millis);
            case Names names -> out.u8(6).text(names.from).i32(names.most);
            case Replicate replicate -> out.u8(7).bool(replicate.isOn);
            case Floor floor -> out.u8(8).i64(floor.token);
            case Holder holder -> out.u8(9).text(holder.name);
            case OnHolds holds -> out.u8(10).bytes(holds.request);
            case Vouch _ -> out.u8(11);
            case Revise _ -> out.u8(12);
        }
    }
}
