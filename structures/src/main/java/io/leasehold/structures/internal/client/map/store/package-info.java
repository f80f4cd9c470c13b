/// The interface behind a map's handle, its unreplicated implementation, and the combining of updates.
package io.leasehold.structures.internal.client.map.store;
