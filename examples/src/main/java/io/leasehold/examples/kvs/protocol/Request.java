package io.leasehold.examples.kvs.protocol;

import java.util.List;
import java.util.OptionalLong;

/// What a client asks for, one command or a part of one.
public sealed interface Request {
    /// How an item is stored.
    enum Mode {
        SET, ADD, REPLACE, APPEND, PREPEND, CAS
    }

    /// `get`, `gets`, `gat` and `gats`, or a part of it.
    ///
    /// @param versions whether the versions are wanted
    /// @param touch the expiry to set, as the protocol has it, if the items are to be touched
    /// @param isLast whether the command ends with it
    record Get(List<String> keys, boolean versions, OptionalLong touch, boolean isLast) implements Request {
    }

    /// `set`, `add`, `replace`, `append`, `prepend` and `cas`.
    ///
    /// @param expiry as the protocol has it: 0 for never, up to 30 days from now, or seconds since 1970
    /// @param version what `cas` expects
    record Store(Mode mode, String key, int flags, long expiry, byte[] data, long version, boolean noreply) implements Request {
    }

    /// `delete`.
    record Delete(String key, boolean noreply) implements Request {
    }

    /// `incr` and `decr`.
    ///
    /// @param delta unsigned
    record Count(String key, boolean up, long delta, boolean noreply) implements Request {
    }

    /// `touch`.
    record Touch(String key, long expiry, boolean noreply) implements Request {
    }

    /// `flush_all`.
    record FlushAll(long seconds, boolean noreply) implements Request {
    }

    /// `stats`, of everything or of what is named.
    record Stats(String what) implements Request {
    }

    /// What only wants an answer, as `version`, and what was refused as it was read.
    ///
    /// @param line the answer
    /// @param noreply whether the client does not want it
    /// @param isLast whether the connection ends with it
    record Answered(String line, boolean noreply, boolean isLast) implements Request {
        Answered(String line) {
            this(line, false, false);
        }
    }

    /// An item that was too large to be stored.
    ///
    /// @param replaces whether what the key was associated with is to go (`set`), lest somebody takes it for the new one
    record TooLarge(String key, boolean replaces, boolean noreply) implements Request {
    }

    /// `quit`.
    record Quit() implements Request {
    }
}
