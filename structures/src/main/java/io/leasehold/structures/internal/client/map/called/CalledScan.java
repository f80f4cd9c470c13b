package io.leasehold.structures.internal.client.map.called;

import io.leasehold.structures.internal.client.handle.CallLink;
import io.leasehold.structures.internal.client.handle.SentCall;
import io.leasehold.structures.internal.client.map.change.ScannedEntry;
import io.leasehold.structures.internal.client.map.state.MapCodecs;
import io.leasehold.structures.internal.client.map.state.MapContext;
import io.leasehold.structures.internal.protocol.map.MapProtocol;
import io.leasehold.structures.internal.protocol.map.ScanPage;
import io.leasehold.structures.internal.value.ArrayCodec;
import io.leasehold.structures.internal.value.Stored;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Scans a map by calls. Once its pages have their full length, the node makes the next while the caller takes the last. Not thread-safe.
public final class CalledScan<K, V> {
    /// Pages grow from this length, since many scans end at one of their first entries.
    private static final int FIRST_PAGE_BYTES = 16 << 10;
    private static final int GROWTH = 4;

    private ScanPage page = new ScanPage(0, FIRST_PAGE_BYTES);
    private @Nullable Ahead ahead;

    /// The call for [#page], and when it was sent.
    private record Ahead(CallLink link, SentCall call, long sentNanos) {
    }

    /// The position up to which it has returned the entries.
    public int position() {
        return page.position();
    }

    /// Goes on at a later position, up to which the caller has got the entries in another way.
    public void skipTo(int position) {
        page = new ScanPage(position, FIRST_PAGE_BYTES);
        ahead = null;
    }

    /// The next entries; none if there are no more, and `null` if the node has not made the page. After a failure it goes on where it was.
    public @Nullable List<ScannedEntry<K, V>> tryNext(MapContext<K, V> context, CallLink link) {
        List<ScannedEntry<K, V>> entries = new ArrayList<>();
        while (entries.isEmpty() && page.position() != ScanPage.END) {
            Ahead early = ahead != null && ahead.link.equals(link) ? ahead : null;
            ahead = null;
            if (!link.isReady(false, 1)) {
                return null;
            }
            long ageNanos = early == null ? 0 : context.memory().clock().getAsLong() - early.sentNanos;
            ByteBuffer results = early != null ? early.call.results(true) : link.call(requestFor(context, page), false);
            if (results == null) {
                return null;
            }
            take(context, link, results, ageNanos, entries);
        }
        return entries;
    }

    private static ByteBuffer requestFor(MapContext<?, ?> context, ScanPage wanted) {
        ByteBuffer request = CallLink.newRequest(false, 1 + MapProtocol.TIME_BYTES + ScanPage.BYTES).put(MapProtocol.SCAN);
        wanted.encode(CallTime.write(context.expiry(), request));
        return request;
    }

    /// @param ageNanos how long the page has waited for its caller, which has shortened the lives of its entries
    private void take(MapContext<K, V> context, CallLink link, ByteBuffer results, long ageNanos, List<ScannedEntry<K, V>> entries) {
        CallTime.read(context.expiry(), results);
        ScanPage next = new ScanPage(results.getInt(), Math.min(ScanPage.BYTES_WANTED_MAX, GROWTH * page.bytesWanted()));
        Ahead sent = next.position() == ScanPage.END || next.bytesWanted() < ScanPage.BYTES_WANTED_MAX ? null
                : new Ahead(link, link.sendAhead(requestFor(context, next), false, false), context.memory().clock().getAsLong());
        MapCodecs<K, V> codecs = context.codecs();
        ScanPage.readEntries(results, (key, value, lifeNanos) -> {
            if (lifeNanos == 0 || lifeNanos > ageNanos) {
                Stored<K> stored = new Stored<>(ArrayCodec.decode(codecs.keys(), key, 0, key.length), MemorySegment.ofArray(key));
                entries.add(new ScannedEntry<>(stored, codecs.values(), MemorySegment.ofArray(value), Math.max(0, lifeNanos - ageNanos)));
            }
        });
        link.recycle(results);
        page = next;
        ahead = sent;
    }
}
