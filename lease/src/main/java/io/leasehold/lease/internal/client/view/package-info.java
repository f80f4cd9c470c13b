/// Gets and keeps a session's views of heaps.
package io.leasehold.lease.internal.client.view;
