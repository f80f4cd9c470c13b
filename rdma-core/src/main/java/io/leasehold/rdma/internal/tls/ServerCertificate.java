package io.leasehold.rdma.internal.tls;

import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import javax.net.ssl.SSLException;

/// What each client demands of a node's certificate, whichever authorities it trusts and whichever name it dials.
public final class ServerCertificate {
    private static final int DNS_NAME = 2;
    private static final int IP_ADDRESS = 7;
    /// `serverAuth`, `anyExtendedKeyUsage`, and the two obsolete purposes that the JDK takes for the first.
    private static final List<String> SERVER_PURPOSES =
            List.of("1.3.6.1.5.5.7.3.1", "2.5.29.37.0", "1.3.6.1.4.1.311.10.3.3", "2.16.840.1.113730.4.1");
    /// An IP address counts only as an alternative name.
    private static final Pattern HOST_NAME = Pattern.compile("(?![\\d.]+$)[\\p{L}\\p{N}_*.-]+");

    private ServerCertificate() {
    }

    /// Why no client can accept `chain` at the time `now`, if that is so.
    public static Optional<String> defect(List<X509Certificate> chain, Instant now) {
        X509Certificate own = chain.getFirst();
        for (X509Certificate one : needed(chain)) {
            String which = one.equals(own) ? "it" : "that of its issuer";
            if (now.isAfter(one.getNotAfter().toInstant())) {
                return Optional.of(which + " expired at " + one.getNotAfter().toInstant());
            }
            if (now.isBefore(one.getNotBefore().toInstant())) {
                return Optional.of(which + " is not valid before " + one.getNotBefore().toInstant() + "; check this host's clock");
            }
        }
        try {
            if (names(own, IP_ADDRESS).isEmpty() && hostNames(own).stream().noneMatch(HOST_NAME.asMatchPredicate())) {
                return Optional.of("it names no host; list the names and addresses that clients dial in its subjectAltName");
            }
            // A client trusts a self-signed certificate as it is.
            return isSelfIssued(own) ? Optional.empty() : defectOfIssue(own);
        } catch (CertificateParsingException e) {
            return Optional.of("an extension is malformed: " + e.getMessage());
        }
    }

    private static Optional<String> defectOfIssue(X509Certificate own) throws CertificateParsingException {
        List<String> purposes = own.getExtendedKeyUsage();
        boolean[] usage = own.getKeyUsage();
        if (purposes != null && Collections.disjoint(purposes, SERVER_PURPOSES)) {
            return Optional.of("its extendedKeyUsage lacks serverAuth");
        }
        if (usage != null && !usage[0]) {
            return Optional.of("its keyUsage lacks digitalSignature, which TLS 1.3 needs");
        }
        if (own.getSigAlgName().startsWith("MD")) {
            return Optional.of("it is signed with " + own.getSigAlgName() + ", which is broken");
        }
        return own.hasUnsupportedCriticalExtension() ? Optional.of("it has an unknown critical extension") : Optional.empty();
    }

    /// When clients stop accepting `chain`.
    public static Instant expiry(List<X509Certificate> chain) {
        return needed(chain).stream().map(one -> one.getNotAfter().toInstant()).min(Comparator.naturalOrder()).orElseThrow();
    }

    /// The certificate and its intermediate issuer. A client has its own copy of the root, and may have a shorter path to it.
    private static List<X509Certificate> needed(List<X509Certificate> chain) {
        boolean hasIntermediate = chain.size() > 1 && !isSelfIssued(chain.get(1))
                && chain.get(1).getSubjectX500Principal().equals(chain.getFirst().getIssuerX500Principal());
        return chain.subList(0, hasIntermediate ? 2 : 1);
    }

    private static boolean isSelfIssued(X509Certificate certificate) {
        return certificate.getSubjectX500Principal().equals(certificate.getIssuerX500Principal());
    }

    /// Whether the certificate lists a host name, itself or by a star for its first label.
    static boolean lists(X509Certificate certificate, String host) throws CertificateParsingException {
        String name = host.replaceFirst("\\.$", "");
        int dot = name.indexOf('.');
        // A star does not stand for a whole top-level domain.
        String starred = dot > 0 && name.lastIndexOf('.') > dot ? "*" + name.substring(dot) : name;
        return hostNames(certificate).stream().anyMatch(listed -> listed.equalsIgnoreCase(name) || listed.equalsIgnoreCase(starred));
    }

    /// As in the JDK, the common name counts if no alternative name is a host name.
    private static List<String> hostNames(X509Certificate certificate) throws CertificateParsingException {
        List<String> listed = names(certificate, DNS_NAME);
        try {
            return listed.isEmpty() ? List.of(Principals.commonName(certificate)) : listed;
        } catch (SSLException _) {
            return List.of();
        }
    }

    private static List<String> names(X509Certificate certificate, int type) throws CertificateParsingException {
        Collection<List<?>> all = certificate.getSubjectAlternativeNames();
        return all == null ? List.of()
                : all.stream().filter(name -> name.getFirst().equals(type)).map(name -> String.valueOf(name.get(1))).toList();
    }
}
