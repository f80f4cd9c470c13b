/// Configures a client, caches and HTTP sessions from the properties of a Spring Boot application. Those properties are its API.
@NullMarked
package io.leasehold.spring;

import org.jspecify.annotations.NullMarked;
