/// The client of a replicated map, and the tables in which it reads the replicas.
package io.leasehold.structures.internal.client.map.replicated;
