package io.leasehold.examples.s3;

import io.leasehold.examples.s3.protocol.ErrorCode;
import io.leasehold.examples.s3.protocol.Request;
import io.leasehold.examples.s3.protocol.XmlWriter;
import io.leasehold.examples.s3.store.Page;

/// The parameters and elements that the listings of objects and of uploads share.
record Listing(Page.Query query, boolean urlEncoded) {
    private static final int PAGE_MAX = 1000;

    static Listing of(Request request, String after, String limitParameter) {
        String encoding = request.parameter("encoding-type");
        if (!encoding.isEmpty() && !encoding.equals("url")) {
            throw ErrorCode.INVALID_ARGUMENT.because("The only encoding-type is url.");
        }
        return new Listing(new Page.Query(request.parameter("prefix"), request.parameter("delimiter"), after,
                limit(request, limitParameter)), !encoding.isEmpty());
    }

    static int limit(Request request, String parameter) {
        return (int) Math.min(PAGE_MAX, request.number(parameter, PAGE_MAX));
    }

    /// Adds all but the entries and the markers.
    XmlWriter describe(XmlWriter xml, Page<?> page) {
        xml.key("Prefix", query.prefix(), urlEncoded).text("IsTruncated", page.nextAfter() != null);
        if (!query.delimiter().isEmpty()) {
            xml.key("Delimiter", query.delimiter(), urlEncoded);
        }
        if (urlEncoded) {
            xml.text("EncodingType", "url");
        }
        page.prefixes().forEach(prefix -> xml.begin("CommonPrefixes").key("Prefix", prefix, urlEncoded).end());
        return xml;
    }
}
