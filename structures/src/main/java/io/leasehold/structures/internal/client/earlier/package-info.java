/// What only the nodes of earlier releases need. An attachment asks `EarlierNodes` once, and nothing else depends on this package.
package io.leasehold.structures.internal.client.earlier;
