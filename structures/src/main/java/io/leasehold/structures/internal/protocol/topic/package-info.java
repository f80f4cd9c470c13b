/// The operations of a topic, and their results.
package io.leasehold.structures.internal.protocol.topic;
