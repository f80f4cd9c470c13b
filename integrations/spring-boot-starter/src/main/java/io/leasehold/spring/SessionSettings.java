package io.leasehold.spring;

import io.leasehold.structures.Leasehold;
import io.leasehold.structures.MapBuilder;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * The properties of the HTTP sessions.
 *
 * @param enabled Whether Leasehold keeps the sessions of an application with Spring Session.
 * @param name Name of the map with the sessions. Two others have /principals and /events appended.
 * @param replicas Copies on the members of a durable cluster. With 0 a restart of the node ends all sessions. -1 stands for
 *        the default of an embedded member, and for 0 without one.
 * @param timeout How long an operation may take, including a change of the leader.
 * @param events Whether to publish the beginning and the end of each session. By default it does so if any application has a listener.
 */
@ConfigurationProperties(value = "leasehold.session", ignoreUnknownFields = false)
record SessionSettings(@DefaultValue("true") boolean enabled, @DefaultValue("sessions") String name, @DefaultValue("-1") int replicas,
        @DefaultValue("10s") Duration timeout, @Nullable Boolean events) {
    private static final int UNSTATED = -1;

    <V> MapBuilder<String, V> configure(Leasehold client, MapBuilder<String, V> map) {
        if (replicas == UNSTATED && client.member().isPresent()) {
            return map.timeout(timeout);
        }
        return (replicas == UNSTATED || replicas == 0 ? map.recreateIfLost() : map.replicas(replicas)).timeout(timeout);
    }
}
