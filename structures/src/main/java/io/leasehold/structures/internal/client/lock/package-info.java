/// How a client acquires locks and permits, and takes part in elections.
package io.leasehold.structures.internal.client.lock;
