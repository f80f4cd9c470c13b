/// The list of all kinds of structure, and what the names of a node or a cluster stand for.
package io.leasehold.structures.internal.admin.inventory;
