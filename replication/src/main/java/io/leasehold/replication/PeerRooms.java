package io.leasehold.replication;

import io.leasehold.lease.internal.signals.Limit;
import io.leasehold.lease.internal.signals.LimitUsage;
import io.leasehold.replication.disk.LimitsFile.Sizes;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.IntFunction;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;

/// Knows how much more the other members can store, in their memory and on their Java heaps. Thread-safe.
///
/// It stores the difference between each member's room and this node's. The members mostly apply the same entries, so that difference stays
/// accurate for longer than the room itself, even while a member is down. Unreplicated data differs between members, so it is left out of
/// this node's side of the difference.
final class PeerRooms {
    /// A silent member counts for so long. That covers a restart, and a dead one does not limit the majority for good.
    static final Duration SILENCE_MAX = Duration.ofMinutes(5);
    /// A member that keeps up may have overdrawn its room by the entries in flight.
    private static final long SLACK_BYTES = 4 << 20;
    private static final int SELF = -1;

    private final LongSupplier memoryRoom;
    private final LongSupplier sharedRoom;
    private final LongSupplier heapRoom;
    private final LongSupplier unreplicatedHeap;
    private final LongSupplier replicatedHeap;
    private final LongSupplier clock;
    private final Map<Integer, Lead> byNode = new ConcurrentHashMap<>();
    /// The nodes of the last run that no list of members has named yet.
    private final Set<Integer> recalled = ConcurrentHashMap.newKeySet();

    /// @param canCatchUp whether the member surely had room for what it lacked
    private record Lead(long memoryBytes, long heapBytes, boolean canCatchUp, long heardNanos, boolean isSilent) {
        Lead silenced() {
            return new Lead(memoryBytes, heapBytes, canCatchUp, heardNanos, true);
        }

        boolean isWorthKeeping() {
            return canCatchUp && Math.min(memoryBytes, heapBytes) < -SLACK_BYTES;
        }
    }

    private record Room(int node, boolean isOnHeap, long bytes) {
        static Room lesser(int node, long memoryBytes, long heapBytes) {
            return new Room(node, heapBytes < memoryBytes, Math.min(memoryBytes, heapBytes));
        }
    }

    /// @param memoryRoom what this node's replicas could still store if they were alone
    /// @param sharedRoom what they can beside its unreplicated data
    /// @param unreplicatedHeap what that data stores on the Java heap
    /// @param replicatedHeap what the replicas store there
    PeerRooms(LongSupplier memoryRoom, LongSupplier sharedRoom, LongSupplier heapRoom, LongSupplier unreplicatedHeap,
            LongSupplier replicatedHeap, LongSupplier clock) {
        this.unreplicatedHeap = unreplicatedHeap;
        this.replicatedHeap = replicatedHeap;
        this.memoryRoom = memoryRoom;
        this.sharedRoom = sharedRoom;
        this.heapRoom = heapRoom;
        this.clock = clock;
    }

    /// Notes the room that a member has just told.
    ///
    /// @param heapBytes empty if it has not told that
    /// @param lackingBytes how much less its replicas store than this node's of the same groups
    void note(int node, long memoryBytes, OptionalLong heapBytes, long lackingBytes) {
        Lead last = byNode.get(node);
        long heapLead = last == null ? 0 : last.heapBytes;
        if (heapBytes.isPresent()) {
            // Any part of what one of the two has yet to apply may go to the heap, so only a greater change counts.
            long seen = heapBytes.getAsLong() - heapRoom.getAsLong();
            heapLead = Math.clamp(heapLead, seen - Math.max(0, lackingBytes), seen - Math.min(0, lackingBytes));
        }
        // What it lacks takes no more of its heap than all replicas take of this node's.
        boolean canCatchUp = lackingBytes - SLACK_BYTES <= memoryBytes
                && Math.min(lackingBytes, replicatedHeap.getAsLong()) - SLACK_BYTES <= heapBytes.orElse(memoryBytes);
        byNode.put(node, new Lead(memoryBytes - lackingBytes - memoryRoom.getAsLong(), heapLead, canCatchUp, clock.getAsLong(), false));
    }

    /// Refusing writes would not help a member that is too small already.
    void noteSilence(int node) {
        byNode.computeIfPresent(node,
                (_, last) -> last.canCatchUp && clock.getAsLong() - last.heardNanos < SILENCE_MAX.toNanos() ? last.silenced() : null);
    }

    /// The differences to this node's room of the members that have clearly less, and would count if they fell silent.
    Map<Integer, Sizes> leadsOfSmaller() {
        return byNode.entrySet().stream().filter(member -> member.getValue().isWorthKeeping()).collect(
                Collectors.toMap(Map.Entry::getKey, member -> new Sizes(member.getValue().memoryBytes, member.getValue().heapBytes)));
    }

    /// Has a member count as if it had fallen silent just now, with this difference to this node's room.
    void recall(int node, Sizes lead) {
        byNode.put(node, new Lead(lead.memoryBytes(), lead.heapBytes(), true, clock.getAsLong(), true));
        recalled.add(node);
    }

    /// Forgets the other nodes. After a restart the list lacks members until the catalogue has applied its log.
    void retain(List<Integer> members) {
        members.forEach(recalled::remove);
        byNode.entrySet().removeIf(one -> !members.contains(one.getKey())
                && !(recalled.contains(one.getKey()) && clock.getAsLong() - one.getValue().heardNanos < SILENCE_MAX.toNanos()));
    }

    /// Stands in for the gauges of the silent members that have less room than this node.
    ///
    /// @param own this node's usage of its replicas' memory or of its Java heap
    List<LimitUsage> ofSilent(LimitUsage own) {
        List<LimitUsage> all = new ArrayList<>();
        byNode.forEach((node, lead) -> {
            long leadBytes = own.limit() == Limit.JAVA_HEAP ? lead.heapBytes : lead.memoryBytes;
            if (lead.isSilent && leadBytes < 0) {
                all.add(new LimitUsage(own.limit(), "node " + node, own.used(), Math.max(own.used(), own.max() + leadBytes)));
            }
        });
        return all;
    }

    /// The least room at this node and at `nodes`.
    long leastBytes(List<Integer> nodes) {
        return tightest(nodes).bytes;
    }

    /// Names what has the least room at this node and at `nodes`.
    ///
    /// @param causeAt asks another member, which alone knows what has filled its memory
    String shortage(int self, List<Integer> nodes, IntFunction<Optional<String>> causeAt) {
        Room least = tightest(nodes);
        String where = "node " + (least.node == SELF ? self : least.node) + " has room for " + Math.max(0, least.bytes) + " more bytes ";
        if (least.isOnHeap) {
            return where + "on its Java heap; remove data, or start it with more -Xmx";
        }
        if (least.node != SELF) {
            return causeAt.apply(least.node).orElse(where + "in its memory; remove data, or start it with more --memory");
        }
        return isCrowded()
                ? where + "beside the unreplicated data in its memory; remove some of that, or start it with more --memory"
                : where + "in the half of its memory that replicated structures may fill; remove data, or start it with more --memory";
    }

    /// Whether unreplicated data leaves this node's replicas less than their half. The two rooms are not read at one moment, so a write in
    /// between must not count.
    private boolean isCrowded() {
        long aloneBytes = memoryRoom.getAsLong();
        return sharedRoom.getAsLong() < Math.min(aloneBytes, memoryRoom.getAsLong());
    }

    /// Whether unreplicated data keeps this node from taking another replica.
    ///
    /// @param storedBytes empty if no member has told the replica's size
    boolean isTooCrowdedFor(OptionalLong storedBytes) {
        long bytes = storedBytes.orElse(Long.MAX_VALUE);
        long heapBytes = Math.max(0, heapRoom.getAsLong());
        // Members do not tell which part of a replica lies on the heap, so its room counts only where unreplicated data has most of it.
        return (isCrowded() && bytes > Math.max(0, sharedRoom.getAsLong()))
                || (unreplicatedHeap.getAsLong() > Math.max(SLACK_BYTES, heapBytes) && bytes > heapBytes);
    }

    private Room tightest(List<Integer> nodes) {
        long memoryBytes = memoryRoom.getAsLong();
        long heapBytes = heapRoom.getAsLong();
        Room least = Room.lesser(SELF, sharedRoom.getAsLong(), heapBytes);
        for (int node : nodes) {
            Lead lead = byNode.get(node);
            Room other = lead == null ? least : Room.lesser(node, memoryBytes + lead.memoryBytes, heapBytes + lead.heapBytes);
            least = other.bytes < least.bytes ? other : least;
        }
        return least;
    }
}
