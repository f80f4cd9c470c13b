package io.leasehold.rdma.internal.tls;

import java.security.AlgorithmParameters;
import java.security.GeneralSecurityException;
import java.security.PublicKey;
import java.security.interfaces.ECPublicKey;
import java.security.interfaces.EdECPublicKey;
import java.security.interfaces.RSAPublicKey;
import java.security.spec.ECGenParameterSpec;
import java.util.Optional;
import java.util.Set;

/// The types of keys that can sign a handshake.
final class KeyTypes {
    static final String SUPPORTED = "use RSA, EC on P-256, P-384 or P-521, Ed25519 or Ed448";
    /// The JDK's `jdk.certpath.disabledAlgorithms` refuses shorter keys.
    private static final int RSA_BITS_MIN = 1024;
    /// A provider may give the name of a curve or its identifier.
    private static final Set<String> CURVES =
            Set.of("secp256r1", "secp384r1", "secp521r1", "1.2.840.10045.3.1.7", "1.3.132.0.34", "1.3.132.0.35");

    private KeyTypes() {
    }

    /// The name of the key's type, unless that is supported.
    static Optional<String> unsupported(PublicKey key) {
        return switch (key) {
            case EdECPublicKey _ -> Optional.empty();
            case ECPublicKey ec -> unsupportedCurve(ec);
            case RSAPublicKey rsa when !rsa.getAlgorithm().equals("RSA") -> Optional.of("RSA-PSS");
            case RSAPublicKey rsa -> Optional.of(rsa.getModulus().bitLength()).filter(bits -> bits < RSA_BITS_MIN)
                    .map(bits -> "RSA with " + bits + " bits");
            default -> Optional.of(key.getAlgorithm());
        };
    }

    private static Optional<String> unsupportedCurve(ECPublicKey key) {
        try {
            AlgorithmParameters curve = AlgorithmParameters.getInstance("EC");
            curve.init(key.getParams());
            return CURVES.contains(curve.getParameterSpec(ECGenParameterSpec.class).getName()) ? Optional.empty()
                    : Optional.of("EC on " + curve);
        } catch (GeneralSecurityException _) {
            return Optional.of("EC on an unknown curve");
        }
    }
}
