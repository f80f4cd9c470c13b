package io.leasehold.spring;

import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * The properties of the lock registry.
 *
 * @param enabled Whether an application with Spring Integration gets a LockRegistry.
 * @param prefix Text that comes before each key at the nodes, and keeps applications apart.
 */
@ConfigurationProperties(value = "leasehold.locks", ignoreUnknownFields = false)
record LockSettings(@DefaultValue("true") boolean enabled, @DefaultValue("") String prefix) {
}
