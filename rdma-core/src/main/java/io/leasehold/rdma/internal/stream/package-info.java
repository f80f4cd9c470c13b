/// What devices offer Leasehold's own modules beyond verbs, such as the byte streams of the software fabric.
package io.leasehold.rdma.internal.stream;
