/// TLS 1.3 and authentication on the TCP connections of both providers.
package io.leasehold.rdma.internal.tls;
