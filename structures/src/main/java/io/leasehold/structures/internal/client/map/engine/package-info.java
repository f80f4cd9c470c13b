/// One attachment to a map: it chooses between calls and one-sided verbs, and looks after expiry and managed maps.
package io.leasehold.structures.internal.client.map.engine;
