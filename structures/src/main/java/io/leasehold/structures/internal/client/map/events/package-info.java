/// The clients that follow the events of a map.
package io.leasehold.structures.internal.client.map.events;
