package io.leasehold.structures.internal.client.map.engine;

import io.leasehold.structures.internal.client.map.called.MapCalls;
import io.leasehold.structures.internal.client.map.change.ScannedEntry;
import io.leasehold.structures.internal.client.map.onesided.MapScan;
import io.leasehold.structures.internal.client.map.state.Directory;
import io.leasehold.structures.internal.protocol.map.ScanPage;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Scans one map or partition, on the path of its attachment. It goes on in the copy to which a partition has moved. Not thread-safe.
public final class MapWalk<K, V> {
    /// Pages grow from this length, since many scans end at one of their first entries.
    private static final int FIRST_PAGE_BYTES = 16 << 10;
    private static final int GROWTH = 4;

    private ScanPage page = new ScanPage(0, FIRST_PAGE_BYTES);
    /// Once the node has declined a page, this takes over. It stops at places that no page can name.
    private @Nullable MapScan<K, V> oneSided;
    private @Nullable Directory directory;

    /// The next entries; none if there are no more. After a failure the walk goes on where it was.
    public List<ScannedEntry<K, V>> next(MapEngine<K, V> map) {
        while (oneSided == null) {
            MapCalls.Page<K, V> called = page.position() == ScanPage.END ? new MapCalls.Page<>(List.of(), ScanPage.END)
                    : map.calls().tryScan(page);
            if (called == null) {
                oneSided = new MapScan<>(map.context()).from(page.position());
                directory = map.context().directory();
            } else {
                page = new ScanPage(called.next(), Math.min(ScanPage.BYTES_WANTED_MAX, GROWTH * page.bytesWanted()));
                if (!called.entries().isEmpty() || called.next() == ScanPage.END) {
                    return called.entries();
                }
            }
        }
        if (!map.context().directory().equals(directory)) {
            oneSided = oneSided.on(map.context());
            directory = map.context().directory();
        }
        return oneSided.next(map.context().memory());
    }
}
