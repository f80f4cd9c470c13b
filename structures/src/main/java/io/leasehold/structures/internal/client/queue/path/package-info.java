/// What the two paths to an unreplicated queue have in common.
package io.leasehold.structures.internal.client.queue.path;
