/// The interface of the resident engines. The packages below run only in a node, and use nothing of a client.
package io.leasehold.structures.internal.node;
