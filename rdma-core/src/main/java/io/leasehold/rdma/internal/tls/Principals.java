package io.leasehold.rdma.internal.tls;

import java.nio.charset.StandardCharsets;
import java.security.cert.X509Certificate;
import java.util.Optional;
import javax.naming.InvalidNameException;
import javax.naming.ldap.LdapName;
import javax.net.ssl.SSLException;

/// The names that peers prove, and the limits of their proofs.
public final class Principals {
    /// The longest token, and any other text of a handshake.
    public static final int TEXT_BYTES_MAX = 1024;
    private static final int NAME_BYTES_MAX = 255;

    private Principals() {
    }

    public static boolean isName(String name) {
        return !name.isEmpty() && name.getBytes(StandardCharsets.UTF_8).length <= NAME_BYTES_MAX
                && name.chars().noneMatch(Character::isISOControl);
    }

    /// The principal that a certificate stands for: the most specific common name of its subject.
    public static String commonName(X509Certificate certificate) throws SSLException {
        try {
            Optional<String> name = new LdapName(certificate.getSubjectX500Principal().getName()).getRdns().reversed().stream()
                    .filter(part -> part.getType().equalsIgnoreCase("CN")).map(part -> String.valueOf(part.getValue())).findFirst();
            return name.filter(Principals::isName).orElseThrow(() -> new SSLException("the certificate has no CN of 1 to 255 bytes"));
        } catch (InvalidNameException e) {
            throw new SSLException("the subject of the certificate is malformed", e);
        }
    }
}
