package io.leasehold.spring;

import com.google.common.base.Preconditions;
import com.google.common.hash.Hashing;
import io.leasehold.structures.Leasehold;
import io.leasehold.structures.RemoteLock;
import java.nio.charset.StandardCharsets;
import java.util.UUID;
import org.springframework.integration.support.locks.LockRegistry;

/// Gives Spring Integration the locks of a client. Thread-safe.
///
/// It has no cache, whose eviction could part a holder from its lock. The client keeps a handle only while it is held or referred to.
@SuppressWarnings("rawtypes") // The interface has no type parameter in Spring Integration 6, where reflection would fail on one.
final class RegisteredLocks implements LockRegistry {
    private static final int NAME_BYTES_MAX = 160;
    private static final int PREFIX_BYTES_MAX = 64;

    private final Leasehold client;
    private final String prefix;

    RegisteredLocks(Leasehold client, String prefix) {
        Preconditions.checkArgument(bytesOf(prefix) <= PREFIX_BYTES_MAX, "leasehold.locks.prefix has over %s bytes", PREFIX_BYTES_MAX);
        this.client = client;
        this.prefix = prefix;
    }

    private static int bytesOf(String text) {
        return text.getBytes(StandardCharsets.UTF_8).length;
    }

    @Override
    public RemoteLock obtain(Object key) {
        String text = switch (key) {
            case CharSequence _, UUID _, Integer _, Long _ -> key.toString();
            case Enum<?> constant -> constant.name();
            // Its text may differ between processes, which would then hold different locks.
            default -> throw new IllegalArgumentException("the key of a lock must be a text, a UUID, an int, a long or an enum, and not a "
                    + key.getClass().getName());
        };
        boolean fits = !text.isEmpty() && bytesOf(prefix + text) <= NAME_BYTES_MAX;
        return client.lock(prefix + (fits ? text : "sha256:" + Hashing.sha256().hashString(text, StandardCharsets.UTF_8)));
    }
}
