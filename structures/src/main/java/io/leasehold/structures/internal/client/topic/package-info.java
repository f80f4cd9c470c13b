/// Publishes to a topic, and reads it for its subscriptions.
package io.leasehold.structures.internal.client.topic;
