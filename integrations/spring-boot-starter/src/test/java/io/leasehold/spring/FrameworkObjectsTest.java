package io.leasehold.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import jakarta.persistence.ElementCollection;
import jakarta.persistence.Entity;
import jakarta.persistence.FetchType;
import jakarta.persistence.Id;
import jakarta.persistence.ManyToOne;
import java.io.Serializable;
import java.util.HashSet;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Stream;
import org.hibernate.Hibernate;
import org.hibernate.LazyInitializationException;
import org.hibernate.SessionFactory;
import org.hibernate.jpa.HibernatePersistenceConfiguration;
import org.hibernate.tool.schema.Action;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.http.HttpHeaders;
import org.springframework.http.HttpStatus;
import org.springframework.http.MediaType;
import org.springframework.security.authentication.UsernamePasswordAuthenticationToken;
import org.springframework.security.core.context.SecurityContextImpl;
import org.springframework.security.core.userdetails.User;
import org.springframework.security.core.userdetails.UserDetails;
import org.springframework.util.unit.DataSize;
import tools.jackson.databind.json.JsonMapper;

/// What Hibernate, Spring Security and Jackson make, as keys and values.
@Timeout(300)
@Tag("system")
class FrameworkObjectsTest {
    private static final ApplicationContextRunner SHOP = new ApplicationContextRunner().withUserConfiguration(Shop.class)
            .withConfiguration(AutoConfigurations.of(LeaseholdAutoConfiguration.class))
            .withPropertyValues("leasehold.cache.timeout=30s", "leasehold.embedded=true");

    @Entity(name = "Team")
    static class Team implements Serializable {
        private static final long serialVersionUID = 1;

        @Id
        long id;

        public long getId() {
            return id;
        }

        @Override
        public boolean equals(Object other) {
            return other instanceof Team that && id == that.getId();
        }

        @Override
        public int hashCode() {
            return Long.hashCode(id);
        }
    }

    /// It is not `Serializable`.
    @Entity(name = "Account")
    static class Account {
        @Id
        long id;
        @ElementCollection
        Set<String> roles = new HashSet<>(Set.of("buyer"));
        @ManyToOne(fetch = FetchType.LAZY)
        Team team = new Team();
    }

    private static Object copyOf(Shop.Library library, Object value) {
        library.replace("key", value);
        return library.plain("key", () -> "a miss");
    }

    @Test
    void entitiesComeBackAsFarAsTheyWereLoaded_andAProxyIsItsEntitysKey() {
        try (SessionFactory database = new HibernatePersistenceConfiguration("shop").managedClasses(Team.class, Account.class)
                .jdbcUrl("jdbc:h2:mem:" + UUID.randomUUID()).schemaToolingAction(Action.CREATE_DROP)
                .property("hibernate.cache.use_second_level_cache", false).createEntityManagerFactory()) {
            Account stored = new Account();
            database.inTransaction(session -> Stream.of(stored.team, stored).forEach(session::persist));
            SHOP.run(shop -> database.inTransaction(session -> {
                Shop.Library library = shop.getBean(Shop.Library.class);
                Account account = session.find(Account.class, 0L);

                Account lazy = (Account) copyOf(library, account);

                assertThat(Stream.of(lazy.roles, lazy.team, account.roles, account.team).map(Hibernate::isInitialized)).containsOnly(false);
                assertThatExceptionOfType(LazyInitializationException.class).isThrownBy(lazy.roles::size);
                assertThat(library.plain(new Team(), () -> "old")).isEqualTo(library.plain(account.team, () -> "a miss"));
                library.forget(account.team);
                assertThat(library.plain(new Team(), () -> "new")).isEqualTo("new");
                assertThat(library.plain("key", () -> "a miss")).as("another entry").isInstanceOf(Account.class);
                Hibernate.initialize(account.roles);
                Account loaded = (Account) copyOf(library, account);
                assertThat(loaded.roles).containsExactly("buyer");
                assertThat(loaded.team).isExactlyInstanceOf(Team.class);
                database.inTransaction(other -> assertThat(other.merge(lazy).roles).containsExactly("buyer"));
            }));
        }
    }

    @Test
    void springsAndJacksonsValuesComeBack() {
        UserDetails user = User.withUsername("ann").password("").roles("BUYER").build();
        HttpHeaders headers = new HttpHeaders();
        headers.setContentType(MediaType.APPLICATION_JSON);
        SHOP.run(shop -> Stream.of(user, HttpStatus.OK, MediaType.TEXT_HTML, headers, DataSize.ofBytes(1),
                new SecurityContextImpl(UsernamePasswordAuthenticationToken.authenticated(user, null, user.getAuthorities())),
                JsonMapper.builder().build().readTree("{\"a\":[1]}"))
                .forEach(value -> assertThat(copyOf(shop.getBean(Shop.Library.class), value)).isEqualTo(value)));
    }
}
