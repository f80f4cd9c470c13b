package io.leasehold.examples.faas;

import io.leasehold.examples.ChildProcess;
import io.leasehold.examples.faas.Function.Place;
import io.leasehold.lease.AccessRight;
import io.leasehold.lease.Lease;
import io.leasehold.lease.MemoryNode;
import io.leasehold.lease.NamedMemory;
import io.leasehold.lease.NodeOptions;
import io.leasehold.lease.Session;
import java.io.IOException;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;

/// Runs functions: has the node whose memory they pass pictures through, starts a process for each invocation, hands it the rights
/// for its stage, and takes them back when it has ended.
final class Platform implements AutoCloseable {
    /// Most pixels of a picture.
    private static final int PIXELS_MAX = 12_000_000;
    private static final long NODE_BYTES = 256L << 20;
    private static final int ENCODED_BYTES_MAX = 32 << 20;
    private static final int PRINCIPAL_BYTES = 16;
    private static final Duration INVOCATION_PATIENCE = Duration.ofSeconds(60);

    private final SecureRandom random = new SecureRandom();
    private final HandedRights rights;
    private final MemoryNode node;
    private final Session session;
    /// What the picture passes through: the input of each stage, and the output of the last.
    private final List<NamedMemory> links = new ArrayList<>();

    private Platform(HandedRights rights, MemoryNode node, Session session) {
        this.rights = rights;
        this.node = node;
        this.session = session;
    }

    /// Starts the node, and makes the memory between the functions.
    static Platform start() {
        String owner = secret(new SecureRandom());
        HandedRights rights = new HandedRights(owner);
        NodeOptions options = NodeOptions.ofMemory(NODE_BYTES).withPolicy(rights);
        MemoryNode node = MemoryNode.start(options.withDevice(options.device().withAddress("127.0.0.1", 0)));
        try {
            Platform platform = new Platform(rights, node, Function.connect(node.address().toString(), owner));
            long pixels = Frame.HEADER_BYTES + (long) Integer.BYTES * PIXELS_MAX;
            long fewPixels = Frame.HEADER_BYTES + (long) Integer.BYTES * Stage.EDGE_PIXELS * Stage.EDGE_PIXELS;
            long[] lengths = {ENCODED_BYTES_MAX, pixels, fewPixels, ENCODED_BYTES_MAX};
            for (int i = 0; i < lengths.length; i++) {
                platform.links.add(platform.session.openOrCreate("faas.link" + i, lengths[i]));
            }
            return platform;
        } catch (RuntimeException e) {
            node.close();
            throw e;
        }
    }

    private static String secret(SecureRandom random) {
        byte[] bytes = new byte[PRINCIPAL_BYTES];
        random.nextBytes(bytes);
        return HexFormat.of().formatHex(bytes);
    }

    /// Passes an encoded picture through all functions, each in a process of its own.
    ///
    /// @return the encoded thumbnail
    /// @throws IllegalArgumentException if the picture is too large
    /// @throws IllegalStateException if a function fails
    byte[] run(byte[] picture) throws IOException, InterruptedException {
        try (Lease lease = session.acquire(Function.toWrite(place(0)))) {
            Frame.encoded(picture).write(Range.of(lease));
        }
        for (Stage stage : Stage.values()) {
            long start = System.nanoTime();
            invoke(stage);
            System.out.printf(Locale.ROOT, "%-10s %,6d ms, with the start of its process%n", stage.lowerCaseName(),
                    (System.nanoTime() - start) / 1_000_000);
        }
        try (Lease lease = session.acquire(Function.toRead(place(links.size() - 1)))) {
            return Frame.read(Range.of(lease)).content();
        }
    }

    private void invoke(Stage stage) throws IOException, InterruptedException {
        String principal = hand(stage);
        List<String> arguments = new ArrayList<>(List.of("--function", stage.lowerCaseName(), address()));
        arguments.addAll(place(stage.ordinal()).arguments());
        arguments.addAll(place(stage.ordinal() + 1).arguments());
        try (ChildProcess function = ChildProcess.start(stage.lowerCaseName(), Faas.class.getName(), arguments,
                Map.of(Function.PRINCIPAL_VARIABLE, principal))) {
            function.awaitEnd(INVOCATION_PATIENCE);
        } finally {
            withdraw(principal);
        }
    }

    /// Runs a [Snoop] with the rights of `stage`.
    ///
    /// @return whether all that it tried was refused
    boolean snoop(Stage stage) throws IOException, InterruptedException {
        String principal = hand(stage);
        List<String> arguments = new ArrayList<>(List.of("--snoop-function", address(), String.valueOf(stage.ordinal())));
        for (int i = 0; i < links.size(); i++) {
            arguments.addAll(place(i).arguments());
        }
        try (ChildProcess function = ChildProcess.start("snoop", Faas.class.getName(), arguments,
                Map.of(Function.PRINCIPAL_VARIABLE, principal))) {
            System.out.println("snoop: " + function.awaitFirstLine(INVOCATION_PATIENCE));
            function.awaitEnd(INVOCATION_PATIENCE);
            return true;
        } finally {
            withdraw(principal);
        }
    }

    /// Makes a principal who may read the input of `stage` and write its output.
    String hand(Stage stage) {
        String principal = secret(random);
        rights.hand(principal, Map.of(links.get(stage.ordinal()).name(), Set.of(AccessRight.READ),
                links.get(stage.ordinal() + 1).name(), Set.of(AccessRight.WRITE)));
        return principal;
    }

    void withdraw(String principal) {
        rights.withdraw(principal);
    }

    /// Where the input of stage `link` is, and the output of the one before.
    Place place(int link) {
        return new Place(links.get(link).address(), links.get(link).lengthBytes());
    }

    String name(int link) {
        return links.get(link).name();
    }

    String address() {
        return node.address().toString();
    }

    @Override
    public void close() {
        session.close();
        node.close();
    }
}
