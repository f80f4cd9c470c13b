package io.leasehold.spring;

import com.google.common.base.Preconditions;
import io.leasehold.rdma.Tls;
import io.leasehold.structures.Leasehold;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.KeyStoreException;
import java.security.PrivateKey;
import java.security.cert.Certificate;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.ssl.SslBundle;
import org.springframework.boot.ssl.SslBundles;

/// Makes the client that the properties describe.
final class Clients {
    private Clients() {
    }

    /// An application starts while its nodes are down.
    static Leasehold of(LeaseholdProperties properties, MemberSettings member, Binder binder, Supplier<SslBundles> bundles) {
        if (properties.embedded()) {
            return Leasehold.embedded();
        }
        Optional<Path> directory = stated(member.directory()).map(Path::of);
        if (directory.isPresent()) {
            return MemberClients.of(properties, member, directory.get(), binder);
        }
        Preconditions.checkState(stated(member.address()).isEmpty() && stated(member.listen()).isEmpty() && member.replicas() == null,
                "an embedded member needs leasehold.member.directory");
        if (properties.nodes().isEmpty()) {
            throw new IllegalStateException("No Leasehold node is named. Set leasehold.nodes to HOST:PORT, or leasehold.embedded to true"
                    + " for a node within the application.");
        }
        Leasehold.Builder client = Leasehold.builder().nodes(String.join(",", properties.nodes())).lazy();
        stated(properties.principal()).ifPresent(client::principal);
        stated(properties.token()).ifPresent(client::token);
        stated(properties.ssl().bundle()).map(name -> tlsOf(name, bundles.get().getBundle(name)))
                .or(() -> properties.ssl().enabled() ? Optional.of(Tls.builder().build()) : Optional.empty()).ifPresent(client::tls);
        return client.connect();
    }

    static Optional<String> stated(@Nullable String text) {
        return Optional.ofNullable(text).map(String::strip).filter(value -> !value.isEmpty());
    }

    private static Tls tlsOf(String name, SslBundle bundle) {
        Tls.Builder tls = Tls.builder();
        KeyStore trusted = bundle.getStores().getTrustStore();
        KeyStore own = bundle.getStores().getKeyStore();
        try {
            if (trusted != null) {
                List<Certificate> authorities = new ArrayList<>();
                for (String alias : Collections.list(trusted.aliases())) {
                    authorities.add(trusted.getCertificate(alias));
                }
                tls.clientTrust(x509(authorities.stream()));
            }
            if (own != null) {
                String alias = bundle.getKey().getAlias() != null ? bundle.getKey().getAlias() : onlyKeyOf(own);
                String password = Optional.ofNullable(bundle.getKey().getPassword())
                        .or(() -> Optional.ofNullable(bundle.getStores().getKeyStorePassword())).orElse("");
                if (!(own.getKey(alias, password.toCharArray()) instanceof PrivateKey key)) {
                    throw new KeyStoreException("it has no private key '" + alias + "'");
                }
                tls.clientCertificate(x509(Stream.of(own.getCertificateChain(alias))), key);
            }
            return tls.build();
        } catch (GeneralSecurityException | IllegalArgumentException e) {
            throw new IllegalStateException("Leasehold cannot use the SSL bundle '" + name + "': " + e.getMessage(), e);
        }
    }

    private static String onlyKeyOf(KeyStore store) throws KeyStoreException {
        List<String> keys = new ArrayList<>();
        for (String alias : Collections.list(store.aliases())) {
            if (store.isKeyEntry(alias)) {
                keys.add(alias);
            }
        }
        if (keys.size() != 1) {
            throw new KeyStoreException("it has " + keys.size() + " keys; name one by key.alias");
        }
        return keys.getFirst();
    }

    private static List<X509Certificate> x509(Stream<Certificate> certificates) {
        return certificates.filter(X509Certificate.class::isInstance).map(X509Certificate.class::cast).toList();
    }
}
