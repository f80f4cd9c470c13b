package io.leasehold.examples.kvs;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;

/// A client of a test that says whatever it is told to, byte by byte.
final class TextClient implements AutoCloseable {
    private static final int ANSWER_MILLIS_MAX = 60_000;

    private final Socket socket = new Socket();
    private final InputStream input;

    TextClient(InetSocketAddress server) {
        try {
            socket.connect(server, ANSWER_MILLIS_MAX);
            socket.setTcpNoDelay(true);
            socket.setSoTimeout(ANSWER_MILLIS_MAX);
            input = socket.getInputStream();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /// Sends `requests`, and returns all answers to them; line ends are `\n` here, and `\r\n` on the way.
    String ask(String requests) {
        send(requests + "version\n");
        ByteArrayOutputStream answers = new ByteArrayOutputStream();
        while (true) {
            String line = line();
            if (line.equals("<closed>")) {
                throw new AssertionError("the server closed the connection after: " + answers);
            }
            if (line.startsWith("VERSION ")) {
                return answers.toString(StandardCharsets.ISO_8859_1);
            }
            answers.writeBytes((line + "\n").getBytes(StandardCharsets.ISO_8859_1));
        }
    }

    /// Sends what `requests` says, with `\r\n` for `\n`.
    void send(String requests) {
        sendRaw(requests.replace("\n", "\r\n"));
    }

    void sendRaw(String bytes) {
        try {
            socket.getOutputStream().write(bytes.getBytes(StandardCharsets.ISO_8859_1));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /// The next line without its end; `<closed>` if the server has closed the connection.
    String line() {
        ByteArrayOutputStream line = new ByteArrayOutputStream();
        try {
            for (int next = input.read(); next != '\n'; next = input.read()) {
                if (next < 0) {
                    return "<closed>";
                }
                line.write(next);
            }
        } catch (IOException e) {
            if (e instanceof java.net.SocketException) {
                return "<closed>";
            }
            throw new UncheckedIOException(e);
        }
        String text = line.toString(StandardCharsets.ISO_8859_1);
        return text.endsWith("\r") ? text.substring(0, text.length() - 1) : text;
    }

    @Override
    public void close() {
        try {
            socket.close();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
