package io.leasehold.replication.state;

import io.leasehold.structures.internal.replicated.protocol.Decoder;
import io.leasehold.structures.internal.replicated.protocol.Encoder;
import java.util.UUID;

/// What the catalogue's log says about locks. Each change may run twice.
public sealed interface LockChange {
    /// The token by which a [Destroy] says that a leader has set the floor of the tokens. No hold has it, so it changes nothing, even at a
    /// replica of an earlier release. The time of its entry is what raises the tokens.
    long FLOOR_MARK = -1;

    static LockChange floor() {
        return new Destroy("", FLOOR_MARK);
    }

    /// Gives a lock that is free to `holder`, or renews the hold that this has.
    ///
    /// @param holdsMax the principal's quota, so that the replicas need not agree on a policy
    record Grant(String name, UUID holder, String principal, int holdsMax, int termMillis) implements LockChange {
    }

    /// Starts the term of a hold anew.
    record Renew(String name, UUID holder, long token) implements LockChange {
    }

    /// Ends a hold for its holder.
    record Release(String name, UUID holder, long token) implements LockChange {
    }

    /// Ends a hold for another client.
    record Destroy(String name, long token) implements LockChange {
    }

    /// Ends a hold unless it was renewed after the entry at `index`.
    record Expire(String name, long index) implements LockChange {
    }

    /// Says whether locks are replicated.
    record Replicate(boolean isOn) implements LockChange {
    }

    static LockChange decode(Decoder in) {
        int code = in.u8();
        return switch (code) {
            case 1 -> new Grant(in.text(), in.uuid(), in.text(), in.i32(), in.i32());
            case 2 -> new Renew(in.text(), in.uuid(), in.i64());
            case 3 -> new Release(in.text(), in.uuid(), in.i64());
            case 4 -> new Destroy(in.text(), in.i64());
            case 5 -> new Expire(in.text(), in.i64());
            case 6 -> new Replicate(in.bool());
            default -> throw Decoder.unknown("lock change", code);
        };
    }

    default void encode(Encoder out) {
        switch (this) {
            case Grant grant ->
                out.u8(1).text(grant.name).uuid(grant.holder).text(grant.principal).i32(grant.holdsMax).i32(grant.termMillis);
            case Renew renew -> out.u8(2).text(renew.name).uuid(renew.holder).i64(renew.token);
            case Release release -> out.u8(3).text(release.name).uuid(release.holder).i64(release.token);
            case Destroy destroy -> out.u8(4).text(destroy.name).i64(destroy.token);
            case Expire expire -> out.u8(5).text(expire.name).i64(expire.index);
            case Replicate replicate -> out.u8(6).bool(replicate.isOn);
        }
    }
}
