package io.leasehold.lease.internal.resident;

import java.lang.invoke.VarHandle;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// Lets a client's threads read a heap with the processor's own loads: through read-only mappings on the node's host, or in the node's
/// JVM. They take no lock, and nobody waits for them. Thread-safe.
///
/// The node may reuse memory at any moment, and a writer may forge pointers. A reader therefore [begins][#begin], copies whatever it finds,
/// and believes its copy only if the view [has kept each block][#hasKeptBlock] and [is still valid][#isValid]. In the node's JVM any
/// access may throw `IllegalStateException` once the node has closed.
public final class HeapView {
    private static final int HINT_BITS = 10;

    private final Space[] spaces;
    private final long[] starts;
    /// For each stretch of addresses, the last space that begins at or before it.
    private final int[] hints = new int[(1 << HINT_BITS) + 1];
    private final int shift;
    private final Reuses reuses;
    private final long layout;
    private final @Nullable LongSupplier nodeClock;
    private final BooleanSupplier isConnected;
    private volatile boolean wasUsed;
    private volatile boolean hasLacked;

    /// The root or a chunk.
    ///
    /// @param start its address in the stored formats
    /// @param bytes little-endian
    public record Space(long start, ByteBuffer bytes) {
        /// The index of an address that [#find] has accepted.
        public int at(long address) {
            return (int) (address - start);
        }

        public boolean holds(long address, int lengthBytes) {
            return address >= start && address - start <= bytes.capacity() - lengthBytes;
        }
    }

    /// What a view consists of.
    ///
    /// @param spaces at least one
    /// @param layout that of `reuses` when the heap had these spaces
    /// @param nodeClock is never behind the node's clock; `null` in the node's JVM, where the node cannot go unnoticed
    public record Parts(List<Space> spaces, Reuses reuses, long layout, @Nullable LongSupplier nodeClock) {
    }

    /// @param isConnected whether the session lives. A client that has given a node up must not read there when that comes back.
    public HeapView(Parts parts, BooleanSupplier isConnected) {
        spaces = parts.spaces.stream().sorted(Comparator.comparingLong(Space::start)).toArray(Space[]::new);
        starts = Arrays.stream(spaces).mapToLong(Space::start).toArray();
        reuses = parts.reuses;
        layout = parts.layout;
        nodeClock = parts.nodeClock;
        this.isConnected = isConnected;
        shift = Math.max(0, Long.SIZE - Long.numberOfLeadingZeros(starts[starts.length - 1] - starts[0]) - HINT_BITS);
        for (int stretch = 0, last = 0; stretch < hints.length; stretch++) {
            while (last + 1 < starts.length && starts[last + 1] - starts[0] <= (long) stretch << shift) {
                last++;
            }
            hints[stretch] = last;
        }
    }

    public int spaceCount() {
        return spaces.length;
    }

    /// The space that holds all of an aligned range; `null` if the range is not the heap's, or the view lacks it.
    public @Nullable Space find(long address, int lengthBytes) {
        if (address < starts[0] || address % Long.BYTES != 0) {
            return lack();
        }
        int stretch = (int) Math.min((address - starts[0]) >>> shift, (1 << HINT_BITS) - 1);
        int low = hints[stretch];
        for (int high = hints[stretch + 1]; low < high;) {
            int middle = (low + high + 1) >>> 1;
            if (starts[middle] <= address) {
                low = middle;
            } else {
                high = middle - 1;
            }
        }
        Space space = spaces[low];
        return space.holds(address, lengthBytes) ? space : lack();
    }

    private @Nullable Space lack() {
        if (!hasLacked) {
            hasLacked = true;
        }
        return null;
    }

    /// Whether a later view may serve reads that this one has failed.
    public boolean isWanting() {
        return hasLacked || !isCurrent();
    }

    /// Returns the `since` of a read.
    public long begin() {
        if (!wasUsed) {
            wasUsed = true;
        }
        return reuses.now();
    }

    /// Whether the data block that begins at `address` has kept its bytes, as far as [#isValid] does not tell.
    public boolean hasKeptBlock(long address, long since) {
        return reuses.hasKeptBlock(address, since);
    }

    /// Whether all else that was read was part of the structure, and the structure was nowhere else.
    public boolean isValid(long since) {
        return reuses.hasKeptChunks(since) && isCurrent();
    }

    private boolean isCurrent() {
        // The clock comes first. A later deadline still vouches for the read, since the node has run after it.
        return (nodeClock == null || nodeClock.getAsLong() - reuses.deadlineNanos() < 0) && !hasEnded();
    }

    /// Whether it will never be current again.
    public boolean hasEnded() {
        VarHandle.acquireFence();
        return reuses.layout() != layout || !isConnected.getAsBoolean();
    }

    /// Returns whether a read has begun since the last call.
    public boolean takeUse() {
        boolean before = wasUsed;
        wasUsed = false;
        return before;
    }
}
