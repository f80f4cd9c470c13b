package io.leasehold.benchmarks.subject;

import io.leasehold.rdma.Tls;
import io.leasehold.testsupport.Certificates;
import java.io.Serializable;
import java.nio.file.Path;

/// The PEM files with which both ends of a connection prove who they are.
public record TlsFiles(String authority, String certificate, String key) implements Serializable {
    public static TlsFiles issue(Path directory) {
        Certificates authority = new Certificates(directory);
        Certificates.Pair pair = authority.issue("bench");
        return new TlsFiles(authority.authority().toString(), pair.certificate().toString(), pair.key().toString());
    }

    Tls read() {
        return Tls.builder().trust(Path.of(authority)).certificate(Path.of(certificate), Path.of(key)).build();
    }
}
