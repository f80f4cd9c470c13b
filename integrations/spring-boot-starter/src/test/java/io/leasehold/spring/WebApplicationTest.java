package io.leasehold.spring;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.lease.MemoryNode;
import io.leasehold.lease.NodeOptions;
import io.leasehold.structures.Leasehold;
import io.leasehold.structures.StructureInfo;
import io.leasehold.testkit.Await;
import jakarta.annotation.PreDestroy;
import jakarta.persistence.Entity;
import jakarta.persistence.Id;
import jakarta.servlet.http.HttpSession;
import jakarta.servlet.http.HttpSessionEvent;
import jakarta.servlet.http.HttpSessionListener;
import java.io.Serializable;
import java.net.CookieManager;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import org.hibernate.annotations.Cache;
import org.hibernate.annotations.CacheConcurrencyStrategy;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.Banner;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.session.autoconfigure.SessionAutoConfiguration;
import org.springframework.boot.test.context.runner.ReactiveWebApplicationContextRunner;
import org.springframework.boot.web.server.autoconfigure.ServerProperties;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.event.EventListener;
import org.springframework.http.HttpCookie;
import org.springframework.mock.http.server.reactive.MockServerHttpRequest;
import org.springframework.mock.web.server.MockServerWebExchange;
import org.springframework.session.events.SessionDestroyedEvent;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.context.annotation.SessionScope;
import org.springframework.web.server.WebSession;
import org.springframework.web.server.session.WebSessionManager;

/// Whole applications, with all that Spring Boot configures by itself.
@Timeout(300)
@Tag("system")
class WebApplicationTest {
    @Entity(name = "Visit")
    @Cache(usage = CacheConcurrencyStrategy.READ_WRITE)
    static class Visit {
        @Id
        long id;
    }

    static class Cart implements Serializable {
        private static final long serialVersionUID = 1;

        private int items;

        public int add() {
            return ++items;
        }

        @PreDestroy
        void empty() {
            items = 0;
        }
    }

    @Configuration(proxyBeanMethods = false)
    @EnableAutoConfiguration
    @RestController
    static class Site {
        final AtomicInteger sessionsBegun = new AtomicInteger();
        @Autowired
        private ObjectProvider<Cart> cart;

        @Bean
        @SessionScope
        Cart cart() {
            return new Cart();
        }

        @Bean
        HttpSessionListener audit() {
            return new HttpSessionListener() {
                @Override
                public void sessionCreated(HttpSessionEvent event) {
                    sessionsBegun.incrementAndGet();
                }
            };
        }

        @GetMapping("/")
        String visit(HttpSession session) {
            int visits = session.getAttribute("visits") instanceof Integer before ? before + 1 : 1;
            session.setAttribute("visits", visits);
            return visits + " " + cart.getObject().add();
        }
    }

    private static ConfigurableApplicationContext start(MemoryNode node) {
        return new SpringApplicationBuilder(Site.class).bannerMode(Banner.Mode.OFF).run("--server.port=0", "--server.address=127.0.0.1",
                "--logging.level.root=warn", "--leasehold.nodes=127.0.0.1:" + node.address().port(), "--leasehold.cache.prefix=site/",
                "--leasehold.cache.timeout=30s");
    }

    @Test
    void aSessionOutlivesItsApplication_andHibernateGetsTheClient() throws Exception {
        try (MemoryNode node = MemoryNode.start(NodeOptions.ofMemory(64 << 20));
                HttpClient browser = HttpClient.newBuilder().cookieHandler(new CookieManager()).build()) {
            for (String visits : List.of("1 1", "2 2")) {
                try (ConfigurableApplicationContext site = start(node)) {
                    URI home = URI.create("http://127.0.0.1:" + site.getEnvironment().getProperty("local.server.port"));

                    assertThat(browser.send(HttpRequest.newBuilder(home).build(), HttpResponse.BodyHandlers.ofString()).body())
                            .isEqualTo(visits);
                    assertThat(site.getBean(Leasehold.class).describe("site/" + Visit.class.getName())).isPresent();
                    Await.until(Duration.ofMinutes(1), "its listener has heard of a new session",
                            () -> site.getBean(Site.class).sessionsBegun.get() == (visits.startsWith("1") ? 1 : 0));
                }
            }
        }
    }

    static class Audit {
        final Queue<String> ended = new ConcurrentLinkedQueue<>();

        @EventListener
        void hear(SessionDestroyedEvent event) {
            ended.add(event.getSessionId());
        }
    }

    @Test
    void webFluxHasSessionsToo_andEventsOnlyForAListener() {
        ReactiveWebApplicationContextRunner site = new ReactiveWebApplicationContextRunner().withPropertyValues("leasehold.embedded=true")
                .withBean(ServerProperties.class)
                .withConfiguration(AutoConfigurations.of(LeaseholdAutoConfiguration.class, SessionAutoConfiguration.class));
        site.withBean(Audit.class).run(context -> {
            WebSessionManager sessions = context.getBean(WebSessionManager.class);
            MockServerWebExchange first = MockServerWebExchange.from(MockServerHttpRequest.get("/"));
            sessions.getSession(first).block().getAttributes().put("visits", 1);
            first.getResponse().setComplete().block();
            String id = first.getResponse().getCookies().getFirst("SESSION").getValue();

            WebSession again = sessions.getSession(MockServerWebExchange.from(MockServerHttpRequest.get("/")
                    .cookie(new HttpCookie("SESSION", id)))).block();

            assertThat(again.<Integer>getAttribute("visits")).isOne();
            again.invalidate().block();
            Await.until(Duration.ofMinutes(1), "the listener has heard of it", () -> context.getBean(Audit.class).ended.contains(id));
        });
        site.run(context -> {
            ReactiveSessions sessions = context.getBean(ReactiveSessions.class);
            sessions.createSession().flatMap(sessions::save).block();
            assertThat(context.getBean(Leasehold.class).list()).map(StructureInfo::name).containsExactly("sessions");
        });
    }
}
