package io.leasehold.trials.rehearsal;

import io.leasehold.lease.AccessPolicy;
import io.leasehold.rdma.Tls;
import io.leasehold.structures.Leasehold;
import io.leasehold.testsupport.Certificates;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// The certificates, tokens and policy of a secured site, as files that all its nodes read. Thread-safe.
final class Credentials {
    static final String OPERATOR = "ops";
    static final String APPLICATION = "shop";
    static final String NEIGHBOUR = "neighbour";
    static final String DOOMED = "doomed";
    private static final List<String> PRINCIPALS = List.of(OPERATOR, APPLICATION, NEIGHBOUR, DOOMED);

    private final Path root;
    private final Certificates authority;
    private final int mebibytes;

    Credentials(Path root, int mebibytes) throws IOException {
        this.root = root;
        this.mebibytes = mebibytes;
        authority = new Certificates(root);
        write("token", tokenOf(OPERATOR));
        renew();
        grantAll();
    }

    private static String tokenOf(String principal) {
        return principal + "-0123456789abcdef";
    }

    private Path file(String name) {
        return root.resolve(name + ".conf");
    }

    private synchronized void write(String name, String text) throws IOException {
        Files.move(Files.writeString(root.resolve("draft"), text), file(name), StandardCopyOption.ATOMIC_MOVE);
    }

    /// Gives the nodes a new certificate and key.
    void renew() throws IOException {
        Certificates.Pair pair = authority.issue(AccessPolicy.NODE_PRINCIPAL);
        write("certificate", Files.readString(pair.certificate()));
        write("key", Files.readString(pair.key()));
    }

    void grantAll() throws IOException {
        writeTokens(PRINCIPALS);
        writePolicy("write");
    }

    /// Takes the application's token away, or else its right to write.
    void revoke(boolean isToken) throws IOException {
        if (isToken) {
            writeTokens(List.of(OPERATOR, NEIGHBOUR, DOOMED));
        } else {
            writePolicy("read");
        }
    }

    private void writeTokens(List<String> principals) throws IOException {
        write("tokens", principals.stream().map(one -> one + " " + tokenOf(one) + "\n").collect(Collectors.joining()));
    }

    private void writePolicy(String level) throws IOException {
        write("policy", String.join("\n", OPERATOR + " admin *", APPLICATION + " " + level + " *", NEIGHBOUR + " write *",
                DOOMED + " write *", NEIGHBOUR + " quota sessions=20 memory=" + mebibytes / 4 + "m"));
    }

    Path policy() {
        return file("policy");
    }

    Tls ofNode() {
        return Tls.builder().certificate(file("certificate"), file("key")).trust(authority.authority())
                .acceptTokens(file("tokens")).build();
    }

    List<Object> optionsOfNode() {
        return List.of("--tls-cert", file("certificate"), "--tls-key", file("key"), "--tls-ca", authority.authority(), "--tokens",
                file("tokens"), "--policy", policy());
    }

    List<Object> optionsOfCommand() {
        return List.of("--tls-ca", authority.authority(), "--token-file", file("token"));
    }

    Path authority() {
        return authority.authority();
    }

    /// Gives a client the principal's token if there is a certificate authority, and otherwise its bare name.
    static Leasehold.Builder identify(Leasehold.Builder client, String principal, @Nullable Path authority) {
        return authority == null ? client.principal(principal)
                : client.tls(Tls.builder().trust(authority).token(tokenOf(principal)).build());
    }
}
