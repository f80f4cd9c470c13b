package io.leasehold.spring;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.base.Splitter;
import io.leasehold.testsupport.Jvm;
import java.io.File;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.SpringBootVersion;
import org.springframework.boot.actuate.health.HealthIndicator;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;

/// Runs an application on the jars of Spring Boot 3.5, which the build has put into `target/older-boot`.
@Timeout(300)
@Tag("system")
class OlderBootTest {
    private static final Pattern SHARED_JARS =
            Pattern.compile("leasehold-(?!hibernate)|guava|failureaccess|caffeine|hash4j|objenesis|micrometer-(commons|observation)"
                    + "|annotation-api|spring-boot-actuator-3");

    @Configuration(proxyBeanMethods = false)
    @EnableAutoConfiguration
    @Import(Shop.class)
    static class Site {
        /// Prints what it has found.
        public static void main(String[] arguments) {
            try (ConfigurableApplicationContext site = SpringApplication.run(Site.class, arguments)) {
                Shop.Library library = site.getBean(Shop.Library.class);
                SharedSessions sessions = site.getBean(SharedSessions.class);
                library.plain("key", () -> "cached");
                IO.println(String.join(" ", SpringBootVersion.getVersion().substring(0, 3), "" + library.plain("key", () -> "a miss"),
                        "" + site.getBean("leaseholdHealthIndicator", HealthIndicator.class).health().getStatus(),
                        "" + sessions.createSession().getMaxInactiveInterval(),
                        "" + site.containsBean("sessionRepositoryFilterRegistration")));
            }
        }
    }

    @Test
    void anApplicationHasItsCachesSessionsAndHealth() throws Exception {
        List<String> classPath = new ArrayList<>();
        Stream.of(new File("target/older-boot").listFiles()).map(File::getPath).forEach(classPath::add);
        Splitter.on(File.pathSeparator).splitToStream(Jvm.CLASS_PATH)
                .filter(entry -> !entry.endsWith(".jar") || SHARED_JARS.matcher(new File(entry).getName()).find()).forEach(classPath::add);

        Process site = Jvm.of(Site.class).classPath(String.join(File.pathSeparator, classPath)).arguments("--leasehold.embedded=true",
                "--leasehold.cache.timeout=30s", "--server.port=0", "--server.address=127.0.0.1", "--server.servlet.session.timeout=90")
                .builder().redirectErrorStream(true).start();

        assertThat(new String(site.getInputStream().readAllBytes(), StandardCharsets.UTF_8)).contains("3.5 cached UP PT1M30S true");
    }
}
