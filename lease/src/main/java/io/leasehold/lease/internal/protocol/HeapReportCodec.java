package io.leasehold.lease.internal.protocol;

import io.leasehold.lease.internal.ledger.HeapReport;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/// Encodes a page of a report:
/// `heapBytes:u64 roomBytes:u64 count (purpose:text bytes:u64)* count (purpose:text principal:text structure:text bytes:u64)*`.
public final class HeapReportCodec {
    /// A message has room for so many of the longest.
    public static final int ITEMS_MAX = 6;

    private static final int PURPOSES_MAX = 24;
    private static final int PURPOSE_BYTES_MAX = 16;

    private HeapReportCodec() {
    }

    static void write(HeapReport page, MessageWriter out) {
        out.u64(page.heapBytes()).u64(page.roomBytes()).count(page.bytesByPurpose().size(), PURPOSES_MAX, "purposes");
        page.bytesByPurpose().forEach((purpose, bytes) -> out.text(purpose, PURPOSE_BYTES_MAX).u64(bytes));
        out.count(page.items().size(), ITEMS_MAX, "items");
        page.items().forEach(item -> out.text(item.purpose(), PURPOSE_BYTES_MAX).text(item.principal(), ControlCodec.NAME_BYTES_MAX)
                .text(item.structure(), ControlCodec.NAME_BYTES_MAX).u64(item.bytes()));
    }

    static HeapReport read(MessageReader in) throws MalformedMessageException {
        long heapBytes = in.u64();
        long roomBytes = in.u64();
        List<Map.Entry<String, Long>> sums = in.list(PURPOSES_MAX, "purposes", one -> Map.entry(one.text(PURPOSE_BYTES_MAX), one.u64()));
        Map<String, Long> bytesByPurpose = new LinkedHashMap<>();
        for (Map.Entry<String, Long> sum : sums) {
            if (bytesByPurpose.put(sum.getKey(), sum.getValue()) != null) {
                throw new MalformedMessageException("a report has a purpose twice");
            }
        }
        return new HeapReport(heapBytes, roomBytes, bytesByPurpose, in.list(ITEMS_MAX, "items", one -> new HeapReport.Item(
                one.text(PURPOSE_BYTES_MAX), one.text(ControlCodec.NAME_BYTES_MAX), one.text(ControlCodec.NAME_BYTES_MAX), one.u64())));
    }
}
