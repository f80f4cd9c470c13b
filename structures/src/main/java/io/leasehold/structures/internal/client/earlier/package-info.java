/// What only the nodes of earlier releases need. The handles of maps, queues, counters and machines ask `EarlierNodes` for their node's
/// release and dialect, and take the older calls from here. The subpackages have the older protocols of locks.
package io.leasehold.structures.internal.client.earlier;
