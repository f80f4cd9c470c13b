/// What a handle asks of a map and gets back, on either path.
package io.leasehold.structures.internal.client.map.change;
