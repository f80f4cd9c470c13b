/// What a client needs to open the library's own replicated objects.
package io.leasehold.structures.internal.client.sorted;
