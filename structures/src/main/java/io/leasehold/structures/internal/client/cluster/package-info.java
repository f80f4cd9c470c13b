/// The client of a durable cluster: it finds each group's leader, and has a command apply once.
package io.leasehold.structures.internal.client.cluster;
