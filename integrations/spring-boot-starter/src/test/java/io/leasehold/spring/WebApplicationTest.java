package io.leasehold.spring;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.lease.MemoryNode;
import io.leasehold.lease.NodeOptions;
import io.leasehold.structures.Leasehold;
import jakarta.persistence.Entity;
import jakarta.persistence.Id;
import jakarta.servlet.http.HttpSession;
import java.net.CookieManager;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.List;
import org.hibernate.annotations.Cache;
import org.hibernate.annotations.CacheConcurrencyStrategy;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.boot.Banner;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Configuration;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;

/// Whole applications, with all that Spring Boot configures by itself.
@Timeout(300)
class WebApplicationTest {
    @Entity(name = "Visit")
    @Cache(usage = CacheConcurrencyStrategy.READ_WRITE)
    static class Visit {
        @Id
        long id;
    }

    @Configuration(proxyBeanMethods = false)
    @EnableAutoConfiguration
    @RestController
    static class Site {
        @GetMapping("/")
        String visit(HttpSession session) {
            int visits = session.getAttribute("visits") instanceof Integer before ? before + 1 : 1;
            session.setAttribute("visits", visits);
            return "" + visits;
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
            for (String visits : List.of("1", "2")) {
                try (ConfigurableApplicationContext site = start(node)) {
                    URI home = URI.create("http://127.0.0.1:" + site.getEnvironment().getProperty("local.server.port"));

                    assertThat(browser.send(HttpRequest.newBuilder(home).build(), HttpResponse.BodyHandlers.ofString()).body())
                            .isEqualTo(visits);
                    assertThat(site.getBean(Leasehold.class).describe("site/" + Visit.class.getName())).isPresent();
                }
            }
        }
    }
}
