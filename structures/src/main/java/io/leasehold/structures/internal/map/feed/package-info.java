/// The events of a map: the log at a node, its pages, and the clients that follow it.
package io.leasehold.structures.internal.map.feed;
