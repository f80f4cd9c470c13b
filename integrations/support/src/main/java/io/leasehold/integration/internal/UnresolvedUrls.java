package io.leasehold.integration.internal;

import java.io.IOException;
import java.net.InetAddress;
import java.net.MalformedURLException;
import java.net.Proxy;
import java.net.URL;
import java.net.URLConnection;
import java.net.URLStreamHandler;
import org.jspecify.annotations.Nullable;

/// Has a URL compare and hash its host by name. The JDK's own asks the name service, so stored bytes could choose what a reader looks up.
@SuppressWarnings("deprecation") // Not every URL is a URI.
final class UnresolvedUrls extends URLStreamHandler {
    private final URL plain;

    private UnresolvedUrls(URL plain) {
        this.plain = plain;
    }

    static URL of(URL plain) throws MalformedURLException {
        return new URL(null, plain.toExternalForm(), new UnresolvedUrls(plain));
    }

    @Override
    protected @Nullable InetAddress getHostAddress(URL url) {
        return null;
    }

    @Override
    protected int getDefaultPort() {
        return plain.getDefaultPort();
    }

    @Override
    protected URLConnection openConnection(URL url) throws IOException {
        return new URL(url.toExternalForm()).openConnection();
    }

    @Override
    protected URLConnection openConnection(URL url, Proxy proxy) throws IOException {
        return new URL(url.toExternalForm()).openConnection(proxy);
    }
}
