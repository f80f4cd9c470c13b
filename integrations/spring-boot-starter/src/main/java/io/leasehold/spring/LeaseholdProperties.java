package io.leasehold.spring;

import java.util.List;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;

// Spring's processor takes the descriptions for editors only from traditional Javadoc.
/**
 * The properties of the client.
 *
 * @param nodes Addresses of the nodes, as HOST:PORT.
 * @param embedded Whether to start a node within the application, for tests and trials. It takes precedence over the nodes.
 * @param principal Name of the client, at nodes that do not authenticate.
 * @param token Token that the client presents. It turns TLS on.
 * @param classes Further classes that stored values may have, as shop.Book, shop.* or shop.**. The application's packages are included.
 */
@ConfigurationProperties("leasehold")
record LeaseholdProperties(@DefaultValue List<String> nodes, @DefaultValue("false") boolean embedded, @Nullable String principal,
        @Nullable String token, @DefaultValue Ssl ssl, @DefaultValue List<String> classes) {
    /**
     * How the client secures its connections.
     *
     * @param enabled Whether to use TLS with the JDK's authorities. A bundle or a token turns it on too.
     * @param bundle Name of the SSL bundle with the authorities to trust, and perhaps the client's certificate.
     */
    record Ssl(@DefaultValue("false") boolean enabled, @Nullable String bundle) {
    }

    /// Shows no token.
    @Override
    public String toString() {
        return "LeaseholdProperties" + nodes;
    }
}
