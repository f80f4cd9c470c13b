package io.leasehold.spring;

import java.time.Duration;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * The properties of the HTTP sessions.
 *
 * @param enabled Whether Leasehold keeps the sessions of an application with Spring Session.
 * @param name Name of the map with the sessions. Another one, with /principals appended, finds those of a user.
 * @param replicas Copies on the members of a durable cluster. With 0 a restart of the node ends all sessions.
 * @param timeout How long an operation may take, including a change of the leader.
 */
@ConfigurationProperties(value = "leasehold.session", ignoreUnknownFields = false)
record SessionSettings(@DefaultValue("true") boolean enabled, @DefaultValue("sessions") String name, @DefaultValue("0") int replicas,
        @DefaultValue("10s") Duration timeout) {
}
