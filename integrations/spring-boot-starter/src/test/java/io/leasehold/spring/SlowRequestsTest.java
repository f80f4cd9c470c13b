package io.leasehold.spring;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.testkit.Await;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpSession;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.boot.Banner;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.session.autoconfigure.SessionAutoConfiguration;
import org.springframework.boot.test.context.runner.ReactiveWebApplicationContextRunner;
import org.springframework.boot.tomcat.autoconfigure.servlet.TomcatServletWebServerAutoConfiguration;
import org.springframework.boot.web.server.autoconfigure.ServerProperties;
import org.springframework.boot.webmvc.autoconfigure.DispatcherServletAutoConfiguration;
import org.springframework.boot.webmvc.autoconfigure.WebMvcAutoConfiguration;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.http.HttpCookie;
import org.springframework.http.server.reactive.HttpHandler;
import org.springframework.mock.http.server.reactive.MockServerHttpRequest;
import org.springframework.mock.http.server.reactive.MockServerHttpResponse;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.server.ServerWebExchange;
import org.springframework.web.server.WebHandler;
import org.springframework.web.server.adapter.WebHttpHandlerBuilder;
import org.springframework.web.servlet.mvc.method.annotation.SseEmitter;
import reactor.core.Disposable;
import reactor.core.publisher.Mono;

/// Requests of whole applications that last longer than the timeout of their sessions.
@Timeout(300)
@Tag("system")
class SlowRequestsTest {
    private static final Duration LONG = Duration.ofMinutes(1);
    private static final Duration TIMEOUT = Duration.ofSeconds(4);

    @ImportAutoConfiguration({LeaseholdAutoConfiguration.class, SessionAutoConfiguration.class, WebMvcAutoConfiguration.class,
        DispatcherServletAutoConfiguration.class, TomcatServletWebServerAutoConfiguration.class})
    @RestController
    static class SlowSite {
        final CountDownLatch begun = new CountDownLatch(5);
        final CompletableFuture<Void> due = new CompletableFuture<>();

        @GetMapping("/")
        String home() {
            return "";
        }

        @GetMapping("/blocking")
        String blocking(HttpSession session) {
            return later(session).join();
        }

        @GetMapping("/login")
        String login(HttpServletRequest request) {
            request.changeSessionId();
            return blocking(request.getSession());
        }

        @GetMapping("/later")
        CompletableFuture<String> later(HttpSession session) {
            begun.countDown();
            return due.thenApply(_ -> {
                session.setAttribute("cart", 1);
                return session.getId();
            });
        }

        @GetMapping("/stream")
        SseEmitter stream() throws IOException {
            SseEmitter events = new SseEmitter();
            events.send("first");
            begun.countDown();
            CompletableFuture<?> _ = due.thenRun(events::complete);
            return events;
        }
    }

    private static String begin(SharedSessions sessions) {
        SharedSession session = sessions.createSession();
        session.setMaxInactiveInterval(TIMEOUT);
        sessions.save(session);
        return session.getId();
    }

    private static void awaitExpiry(SharedSessions sessions, String id) {
        Await.until(LONG, "the session has expired", () -> sessions.findById(id) == null);
    }

    private static void assertKeptUntilIdle(SharedSessions sessions, List<String> ids) {
        assertThat(ids.stream().map(sessions::findById)).doesNotContainNull().allMatch(session -> session.getAttribute("cart") != null);
        ids.forEach(id -> awaitExpiry(sessions, id));
    }

    private static CompletableFuture<String> send(HttpClient browser, String address, String id) {
        String cookie = "SESSION=" + Base64.getEncoder().encodeToString(id.getBytes(StandardCharsets.UTF_8));
        return browser.sendAsync(HttpRequest.newBuilder(URI.create(address)).header("Cookie", cookie).build(),
                HttpResponse.BodyHandlers.ofString()).thenApply(HttpResponse::body);
    }

    @Test
    void aServletsRequestKeepsItsSession_butAStreamDoesNot() throws InterruptedException {
        try (ConfigurableApplicationContext context = new SpringApplicationBuilder(SlowSite.class).bannerMode(Banner.Mode.OFF).run(
                "--server.port=0", "--server.address=127.0.0.1", "--logging.level.root=warn", "--leasehold.embedded=true",
                "--spring.mvc.async.request-timeout=5m", "--spring.session.timeout=" + TIMEOUT);
                HttpClient browser = HttpClient.newHttpClient()) {
            SlowSite site = context.getBean(SlowSite.class);
            SharedSessions sessions = context.getBean(SharedSessions.class);
            String home = "http://127.0.0.1:" + context.getEnvironment().getProperty("local.server.port") + "/";
            assertThat(send(browser, home, begin(sessions)).join()).isEmpty();
            List<CompletableFuture<String>> answers = Stream.concat(Stream.of(send(browser, home + "blocking", "none")),
                    Stream.of("blocking", "login", "later").map(path -> send(browser, home + path, begin(sessions)))).toList();
            String streaming = begin(sessions);
            CompletableFuture<String> stream = send(browser, home + "stream", streaming);
            try {
                site.begun.await();
                List.of(begin(sessions), streaming).forEach(id -> awaitExpiry(sessions, id));
            } finally {
                site.due.complete(null);
            }

            assertThat(stream.join()).contains("first");
            assertKeptUntilIdle(sessions, answers.stream().map(CompletableFuture::join).toList());
        }
    }

    private static MockServerHttpRequest request(String path, String id) {
        return MockServerHttpRequest.get(path).cookie(new HttpCookie("SESSION", id)).build();
    }

    @Test
    void aRequestOfWebFluxKeepsItsSession_butAStreamOrACancelledOneDoesNot() {
        CountDownLatch begun = new CountDownLatch(5);
        CompletableFuture<Void> due = new CompletableFuture<>();
        Function<ServerWebExchange, Mono<Void>> opening = exchange -> exchange.getRequest().getPath().value().equals("/stream")
                ? exchange.getResponse().setComplete() : Mono.empty();
        WebHandler handler = exchange -> exchange.getSession().flatMap(session -> opening.apply(exchange)
                .then(Mono.fromRunnable(begun::countDown)).then(Mono.fromFuture(due, true))
                .then(Mono.fromRunnable(() -> session.getAttributes().put("cart", 1)))
                .then(exchange.getRequest().getPath().value().equals("/login") ? session.changeSessionId() : Mono.empty()));
        new ReactiveWebApplicationContextRunner().withPropertyValues("leasehold.embedded=true", "spring.session.timeout=" + TIMEOUT)
                .withBean(ServerProperties.class).withBean("webHandler", WebHandler.class, () -> handler)
                .withConfiguration(AutoConfigurations.of(LeaseholdAutoConfiguration.class, SessionAutoConfiguration.class)).run(context -> {
                    HttpHandler server = WebHttpHandlerBuilder.applicationContext(context).build();
                    SharedSessions sessions = context.getBean(SharedSessions.class);
                    List<CompletableFuture<String>> answers = Stream.of(request("/", "none"), request("/", begin(sessions)),
                            request("/login", begin(sessions))).map(request -> {
                                MockServerHttpResponse response = new MockServerHttpResponse();
                                return server.handle(request, response).then(Mono.fromSupplier(() -> Stream.of(response.getCookies(),
                                        request.getCookies()).flatMap(cookies -> Stream.ofNullable(cookies.getFirst("SESSION")))
                                        .findFirst().orElseThrow().getValue())).toFuture();
                            }).toList();
                    String streaming = begin(sessions);
                    String left = begin(sessions);
                    Disposable stream = server.handle(request("/stream", streaming), new MockServerHttpResponse()).subscribe();
                    Disposable leaving = server.handle(request("/", left), new MockServerHttpResponse()).subscribe();
                    begun.await();
                    leaving.dispose();
                    List.of(begin(sessions), streaming, left).forEach(id -> awaitExpiry(sessions, id));
                    stream.dispose();

                    due.complete(null);

                    assertKeptUntilIdle(sessions, answers.stream().map(CompletableFuture::join).toList());
                });
    }
}
