package io.leasehold.examples.s3;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.base.Ascii;
import com.google.common.base.Splitter;
import com.google.common.hash.Hashing;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.Socket;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import javax.xml.parsers.DocumentBuilderFactory;
import javax.xml.parsers.ParserConfigurationException;
import org.w3c.dom.NodeList;
import org.xml.sax.SAXException;

/// Sends signed requests byte by byte, including those that no real client would. Targets are percent-encoded already.
record RawClient(int port, String region) {
    static final String ACCESS_KEY = "LEASEHOLDTESTKEY";
    static final String SECRET_KEY = "made/up+secret";

    RawClient(int port) {
        this(port, "us-east-1");
    }

    @SuppressWarnings("ArrayRecordComponent") // Replies are never compared.
    record Reply(int status, Map<String, String> headers, byte[] body) {
        static Reply read(InputStream in) throws IOException {
            StringBuilder head = new StringBuilder();
            while (head.indexOf("\r\n\r\n") < 0) {
                int next = in.read();
                if (next < 0) {
                    throw new IOException("the response ends after: " + head);
                }
                head.append((char) next);
            }
            List<String> lines = Splitter.on("\r\n").omitEmptyStrings().splitToList(head);
            Map<String, String> headers = new HashMap<>();
            lines.stream().skip(1).map(Splitter.on(": ").limit(2)::splitToList)
                    .forEach(pair -> headers.put(Ascii.toLowerCase(pair.getFirst()), pair.getLast()));
            return new Reply(Integer.parseInt(lines.getFirst().substring(9, 12)), headers,
                    in.readNBytes(Integer.parseInt(headers.getOrDefault("content-length", "0"))));
        }

        String text() {
            return new String(body, UTF_8);
        }

        /// The status, and the code of an error.
        String outcome() {
            return status < 400 || body.length == 0 ? String.valueOf(status) : status + " " + one("Code");
        }

        String one(String element) {
            return all(element).getFirst();
        }

        List<String> all(String element) {
            try {
                NodeList found = DocumentBuilderFactory.newDefaultInstance().newDocumentBuilder().parse(new ByteArrayInputStream(body))
                        .getElementsByTagName(element);
                return IntStream.range(0, found.getLength()).mapToObj(i -> found.item(i).getTextContent()).toList();
            } catch (IOException | SAXException | ParserConfigurationException e) {
                throw new AssertionError(text(), e);
            }
        }
    }

    /// `line` is a method and a target, and each header is `name: value`.
    Reply send(String line, String body, String... headers) {
        return send(line, body.getBytes(UTF_8), headers);
    }

    Reply send(String line) {
        return send(line, "");
    }

    Reply send(String line, byte[] body, String... headers) {
        try (Socket socket = begin(line, body.length, headers)) {
            socket.getOutputStream().write(body);
            return Reply.read(socket.getInputStream());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /// Sends all but the body, and no length if that is negative.
    Socket begin(String line, long lengthBytes, String... more) throws IOException {
        String time = DateTimeFormatter.ofPattern("uuuuMMdd'T'HHmmss'Z'").withZone(ZoneOffset.UTC).format(Instant.now());
        Map<String, String> headers = new TreeMap<>(Map.of("host", "127.0.0.1:" + port, "x-amz-date", time, "connection", "close",
                "x-amz-content-sha256", "UNSIGNED-PAYLOAD", "content-length", String.valueOf(lengthBytes)));
        List.of(more).forEach(header -> headers.put(header.substring(0, header.indexOf(':')), header.substring(header.indexOf(':') + 2)));
        if (lengthBytes < 0 || headers.containsKey("transfer-encoding")) {
            headers.remove("content-length");
        }
        List<String> parts = Splitter.onPattern("[ ?]").splitToList(line + "?");
        String query = Splitter.on('&').omitEmptyStrings().splitToStream(parts.get(2)).map(pair -> pair.contains("=") ? pair : pair + "=")
                .sorted().collect(Collectors.joining("&"));
        String names = String.join(";", headers.keySet());
        String canonical = String.join("\n", parts.get(0), parts.get(1), query, join(headers, ":", "\n"), names,
                headers.get("x-amz-content-sha256"));
        String scope = time.substring(0, 8) + "/" + region + "/s3/aws4_request";
        byte[] key = ("AWS4" + SECRET_KEY).getBytes(UTF_8);
        for (String step : Splitter.on('/').split(scope)) {
            key = Hashing.hmacSha256(key).hashString(step, UTF_8).asBytes();
        }
        String signed = String.join("\n", "AWS4-HMAC-SHA256", time, scope, Hashing.sha256().hashString(canonical, UTF_8).toString());
        headers.putIfAbsent("authorization", "AWS4-HMAC-SHA256 Credential=" + ACCESS_KEY + "/" + scope + ", SignedHeaders=" + names
                + ", Signature=" + Hashing.hmacSha256(key).hashString(signed, UTF_8));
        Socket socket = new Socket(InetAddress.getLoopbackAddress(), port);
        socket.setTcpNoDelay(true);
        socket.setSoTimeout(60_000);
        socket.getOutputStream().write((line + " HTTP/1.1\r\n" + join(headers, ": ", "\r\n") + "\r\n").getBytes(UTF_8));
        return socket;
    }

    /// Reads a header's value as UTF-8.
    static String decode(String header) {
        return new String(header.getBytes(ISO_8859_1), UTF_8);
    }

    private static String join(Map<String, String> headers, String between, String after) {
        return headers.entrySet().stream().map(header -> header.getKey() + between + header.getValue() + after)
                .collect(Collectors.joining());
    }
}
