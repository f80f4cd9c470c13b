/// The requests about holds, and their responses.
package io.leasehold.structures.internal.protocol.holds;
