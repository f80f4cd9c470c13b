package io.leasehold.examples.s3;

import com.google.common.base.Strings;
import com.google.common.io.ByteStreams;
import com.google.common.primitives.Longs;
import com.google.common.util.concurrent.Uninterruptibles;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.leasehold.examples.s3.protocol.ErrorCode;
import io.leasehold.examples.s3.protocol.Payload;
import io.leasehold.examples.s3.protocol.Request;
import io.leasehold.examples.s3.protocol.Response;
import io.leasehold.examples.s3.protocol.Signature;
import io.leasehold.examples.s3.protocol.SignatureV4;
import io.leasehold.examples.s3.protocol.Source;
import io.leasehold.examples.s3.store.ObjectStore;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.lang.System.Logger.Level;
import java.net.InetSocketAddress;
import java.net.URI;
import java.time.Duration;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/// Serves a store over HTTP, with a virtual thread for each request, and reclaims its garbage in the background. Thread-safe.
final class S3Server implements AutoCloseable {
    static final Duration STALL_TIMEOUT = Duration.ofSeconds(60);

    private static final System.Logger LOG = System.getLogger(S3Server.class.getName());
    /// A transfer holds one chunk. This much also covers the largest document, listing or list of parts.
    private static final long HEAP_BYTES_PER_REQUEST = 4 << 20;
    private static final int REQUESTS_MAX = Math.clamp(Runtime.getRuntime().maxMemory() / HEAP_BYTES_PER_REQUEST, 4, 256);
    private static final int CONNECTIONS_MAX = 512;
    private static final Duration ADMISSION_TIMEOUT = Duration.ofSeconds(30);
    private static final Duration STALL_CHECK_INTERVAL = Duration.ofMillis(250);
    private static final Duration SHUTDOWN_TIMEOUT = Duration.ofSeconds(5);
    /// The reclaimer pauses at least so many times as long as the shorter of its last two passes took. One alone may
    /// have included a pause of the process or an outage of the node.
    private static final int RECLAIM_PAUSE_FACTOR = 20;
    /// The JDK keeps a buffer of twice the longest write for each connection.
    private static final int WRITE_BYTES = 16 << 10;
    private static final String REQUEST_ID = "x-amz-request-id";

    private final HttpServer http;
    private final Router router;
    private final SignatureV4 signatures;
    private final Stalls stalls;
    private final Supplier<UUID> requestIds;
    private final Semaphore admissions = new Semaphore(REQUESTS_MAX, true);
    private final CountDownLatch closed = new CountDownLatch(1);

    private S3Server(HttpServer http, Router router, SignatureV4 signatures, Stalls stalls, Supplier<UUID> requestIds) {
        this.http = http;
        this.router = router;
        this.signatures = signatures;
        this.stalls = stalls;
        this.requestIds = requestIds;
    }

    /// Listens at `address`.
    static S3Server start(InetSocketAddress address, ObjectStore store, SignatureV4 signatures, Duration reclaimInterval,
            LongSupplier nanos, Supplier<UUID> requestIds) throws IOException {
        // The JDK reads these once. Without TCP_NODELAY, the end of a response waits 40 ms for the client's delayed acknowledgement.
        Map.of("sun.net.httpserver.nodelay", "true", "sun.net.httpserver.maxReqHeaderSize", "32768",
                "jdk.httpserver.maxConnections", String.valueOf(CONNECTIONS_MAX)).forEach(System.getProperties()::putIfAbsent);
        S3Server server = new S3Server(HttpServer.create(address, CONNECTIONS_MAX), new Router(store), signatures,
                new Stalls(STALL_TIMEOUT, nanos), requestIds);
        server.http.setExecutor(exchange -> Thread.ofVirtual().name("s3-request").start(() -> server.receive(exchange)));
        server.http.createContext("/", server::handle);
        server.http.start();
        Thread.ofVirtual().name("s3-stalls").start(server::watchStalls);
        Thread.ofVirtual().name("s3-reclaimer").start(() -> server.reclaim(store, reclaimInterval, nanos));
        return server;
    }

    InetSocketAddress address() {
        return http.getAddress();
    }

    /// Gives the requests in flight a few seconds, and closes all connections.
    @Override
    public void close() {
        closed.countDown();
        boolean _ = Uninterruptibles.tryAcquireUninterruptibly(admissions, REQUESTS_MAX, SHUTDOWN_TIMEOUT);
        http.stop(0);
    }

    /// The JDK's task reads the headers, and then calls [#handle].
    private void receive(Runnable exchange) {
        stalls.begin();
        try {
            exchange.run();
        } finally {
            stalls.end();
        }
    }

    /// An exception that leaves this method closes the connection.
    private void handle(HttpExchange exchange) throws IOException {
        stalls.end();
        InputStream body = stalls.watched(exchange.getRequestBody());
        URI uri = exchange.getRequestURI();
        String requestId = requestIds.get().toString();
        exchange.getResponseHeaders().set(REQUEST_ID, requestId);
        try {
            Request signed = Request.parse(exchange.getRequestMethod(), uri.getRawPath(), uri.getRawQuery(), exchange.getRequestHeaders());
            Signature signature = signatures.verify(signed);
            Request request = signed.withParametersAsHeaders();
            if (!Uninterruptibles.tryAcquireUninterruptibly(admissions, ADMISSION_TIMEOUT)) {
                throw ErrorCode.SLOW_DOWN.because("The server is busy with " + REQUESTS_MAX + " requests; try again.");
            }
            try {
                send(exchange, router.route(request, new Payload(request, signature, body)), body);
            } finally {
                admissions.release();
            }
        } catch (RuntimeException | OutOfMemoryError e) {
            Response error = Response.of(Failures.describe(e).with("RequestId", requestId), uri.getRawPath());
            if (exchange.getResponseCode() != -1) {
                throw new IOException("the response has begun, so only a broken connection can tell the client", e);
            }
            exchange.getResponseHeaders().clear();
            exchange.getResponseHeaders().set(REQUEST_ID, requestId);
            if (exchange.getRequestMethod().equals("PUT")) {
                // A client may stop sending the body when it sees the error.
                exchange.getResponseHeaders().set("connection", "close");
            }
            send(exchange, error, body);
        }
    }

    /// It avoids `HttpExchange.close`, which swallows a failure and then counts the connection as open for ever.
    private void send(HttpExchange exchange, Response response, InputStream requestBody) throws IOException {
        response.headers().forEach(exchange.getResponseHeaders()::set);
        boolean isHead = exchange.getRequestMethod().equals("HEAD");
        if (isHead || response.lengthBytes() == 0) {
            if (isHead && response.status() != 304) {
                exchange.getResponseHeaders().set("content-length", String.valueOf(response.lengthBytes()));
            }
            drain(exchange, requestBody);
            stalls.watch(() -> exchange.sendResponseHeaders(response.status(), -1));
            return;
        }
        OutputStream out = exchange.getResponseBody();
        stalls.watch(() -> exchange.sendResponseHeaders(response.status(), response.lengthBytes()));
        byte[] buffer = new byte[WRITE_BYTES];
        for (int count = response.body().read(buffer); count >= 0; count = response.body().read(buffer)) {
            int length = count;
            stalls.watch(() -> out.write(buffer, 0, length));
        }
        stalls.watch(out::flush);
        drain(exchange, requestBody);
        stalls.watch(out::close);
    }

    /// Most clients read a response only after they have sent the whole request, and the JDK has told them to continue. One that has
    /// stated a body past the limit is cut off instead.
    private static void drain(HttpExchange exchange, InputStream body) throws IOException {
        Long stated = Longs.tryParse(Strings.nullToEmpty(exchange.getRequestHeaders().getFirst("content-length")));
        long limit = stated != null && stated > Source.BYTES_MAX ? 0 : Source.BYTES_MAX;
        if (ByteStreams.exhaust(ByteStreams.limit(body, limit + 1)) > limit) {
            throw new IOException("the body is too long");
        }
    }

    private void watchStalls() {
        while (!Uninterruptibles.awaitUninterruptibly(closed, STALL_CHECK_INTERVAL)) {
            stalls.disconnectStalled();
        }
    }

    private void reclaim(ObjectStore store, Duration interval, LongSupplier nanos) {
        Duration pause = interval;
        long previousNanos = 0;
        while (!Uninterruptibles.awaitUninterruptibly(closed, pause)) {
            long startNanos = nanos.getAsLong();
            try {
                store.reclaim();
                long passNanos = nanos.getAsLong() - startNanos;
                pause = Duration.ofNanos(Math.max(interval.toNanos(), RECLAIM_PAUSE_FACTOR * Math.min(passNanos, previousNanos)));
                previousNanos = passNanos;
            } catch (RuntimeException | OutOfMemoryError e) {
                LOG.log(closed.getCount() == 0 ? Level.DEBUG : Level.WARNING, "the reclaimer will try again: " + e);
            }
        }
    }
}
