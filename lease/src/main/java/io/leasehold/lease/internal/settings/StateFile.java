package io.leasehold.lease.internal.settings;

import com.google.common.base.Preconditions;
import com.google.common.base.Splitter;
import io.leasehold.lease.internal.names.Listing;
import io.leasehold.lease.internal.resident.GrantedTerms;
import io.leasehold.rdma.EndpointAddress;
import io.leasehold.rdma.internal.shared.HostSystem;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Keeps what a volatile node must know after a restart, so that no name gets a second meaning or holder: its peers, and the longest term
/// that it has granted. Thread-safe.
///
/// ```
/// leasehold-node-state 1
/// cluster NAME                               URL-encoded
/// term MILLIS                                0 if the node has granted no hold
/// own-locks                                  only if it has granted locks of its own
/// peer NODE VERSION clear|suspect ADDRESS    once for each member
/// end
/// ```
public final class StateFile implements GrantedTerms {
    /// A directory keeps the files that were written last.
    static final int FILES_MAX = 1024;
    /// A client's default term, which a node assumes if it cannot know better.
    private static final int USUAL_TERM_MILLIS = 4500;
    private static final int BYTES_MAX = 1 << 19;
    private static final String HEAD = "leasehold-node-state 1";
    private static final String OWN_LOCKS = "own-locks";
    private static final String END = "end";

    private final @Nullable Path file;
    private final Consumer<String> warnings;
    private final LongSupplier clock;
    private final long startNanos;
    private final long graceNanos;
    private final boolean hadOwnLocks;
    private final List<Listing> recalled;
    // The monitor guards the rest.
    private Contents contents;
    private boolean hasGranted;
    private boolean hasFailed;

    /// Which node a file belongs to.
    ///
    /// @param host at which it listens
    /// @param isStated whether the node was given its members, which then count instead of the file's
    /// @param isEphemeral whether a start may find the directory empty although the node has run before
    public record Owner(int node, String host, int port, String clusterName, boolean isStated, boolean isEphemeral) {
        String fileName() {
            return "node-" + node + "-" + host.replaceAll("[^A-Za-z0-9.-]", "_") + "-" + port;
        }

        String cluster() {
            return URLEncoder.encode(clusterName, StandardCharsets.UTF_8);
        }
    }

    private record Contents(String cluster, int termMillis, boolean hasOwnLocks, List<Listing> peers) {
        String text() {
            return peers.stream().map(one -> "peer " + one.node() + " " + one.version() + (one.isActive() ? " clear " : " suspect ")
                    + one.address() + "\n").collect(Collectors.joining("",
                            HEAD + "\ncluster " + cluster + "\nterm " + termMillis + "\n"
                                    + (hasOwnLocks ? OWN_LOCKS + "\n" : ""), END + "\n"));
        }

        static Contents parse(String text) {
            List<String> lines = text.lines().toList();
            Preconditions.checkArgument(lines.size() >= 4 && lines.getFirst().equals(HEAD) && lines.getLast().equals(END),
                    "it is damaged, or of a later release");
            boolean hasOwnLocks = lines.get(3).equals(OWN_LOCKS);
            return new Contents(after("cluster", lines.get(1)), Integer.parseUnsignedInt(after("term", lines.get(2))), hasOwnLocks,
                    lines.subList(hasOwnLocks ? 4 : 3, lines.size() - 1).stream().map(Contents::parsePeer).toList());
        }

        private static String after(String word, String line) {
            Preconditions.checkArgument(line.startsWith(word + " "), "a line should begin with '%s'", word);
            return line.substring(word.length() + 1);
        }

        private static Listing parsePeer(String line) {
            List<String> words = Splitter.on(' ').limit(4).splitToList(after("peer", line));
            Preconditions.checkArgument(words.size() == 4, "a peer is incomplete");
            int node = Integer.parseInt(words.get(0));
            Preconditions.checkArgument(node >= 0 && node < Listing.NODES_MAX, "it lists node %s", node);
            EndpointAddress _ = EndpointAddress.parse(words.get(3));
            return new Listing(node, Long.parseLong(words.get(1)), words.get(2).equals("clear"), words.get(3));
        }
    }

    private StateFile(@Nullable Path file, Contents contents, List<Listing> recalled, int earlierTermMillis, LongSupplier clock,
            Consumer<String> warnings) {
        this.file = file;
        this.contents = contents;
        this.recalled = recalled;
        this.clock = clock;
        this.warnings = warnings;
        hadOwnLocks = contents.hasOwnLocks;
        startNanos = clock.getAsLong();
        // That suffices even if this clock is 10 % fast and a holder's is 10 % slow.
        graceNanos = TimeUnit.MILLISECONDS.toNanos(earlierTermMillis) * 11 / 9;
    }

    /// For a node that is durable or embedded, or listens at a port that the system has chosen.
    public static StateFile none() {
        return new StateFile(null, new Contents("", 0, false, List.of()), List.of(), 0, () -> 0, _ -> { });
    }

    /// The directory of a node that is given none.
    public static Path usualDirectory(Map<String, String> environment, String userHome) {
        return Optional.ofNullable(environment.get("XDG_STATE_HOME")).map(Path::of).filter(Path::isAbsolute)
                .orElseGet(() -> Path.of(environment.getOrDefault("HOME", userHome), ".local", "state")).resolve("leasehold");
    }

    /// Reads the file of a node that is about to start. It leaves the file as it is, since another process may still have the port.
    ///
    /// @param directory `null` if the node is to keep no file
    public static StateFile open(@Nullable Path directory, Owner owner, LongSupplier clock, Consumer<String> warnings) {
        Contents found = new Contents(owner.cluster(), 0, false, List.of());
        if (directory == null) {
            return new StateFile(null, found, List.of(), USUAL_TERM_MILLIS, clock, warnings);
        }
        Path file = directory.toAbsolutePath().resolve(owner.fileName());
        boolean isSure = !owner.isEphemeral;
        if (Files.exists(file)) {
            try (InputStream in = Files.newInputStream(file)) {
                found = Contents.parse(new String(in.readNBytes(BYTES_MAX), StandardCharsets.UTF_8));
            } catch (IOException | IllegalArgumentException e) {
                warnings.accept("the node cannot read " + file + ", and starts without what it knew of its cluster: " + e.getMessage());
                isSure = false;
            }
        }
        List<Listing> recalled = owner.isStated || !found.cluster.equals(owner.cluster()) ? List.of() : found.peers;
        Optional<IOException> failure = prepare(directory);
        int termMillis = isSure && failure.isEmpty() ? found.termMillis : Math.max(found.termMillis, USUAL_TERM_MILLIS);
        Contents kept = new Contents(owner.cluster(), termMillis, found.hasOwnLocks,
                found.cluster.equals(owner.cluster()) ? found.peers : List.of());
        StateFile state = new StateFile(file, kept, recalled, termMillis, clock, warnings);
        failure.ifPresent(state::warnOnce);
        return state;
    }

    private static Optional<IOException> prepare(Path directory) {
        try {
            Files.delete(Files.createTempFile(Files.createDirectories(directory), "node-", ".new"));
            try (Stream<Path> files = Files.list(directory)) {
                files.map(Path::toFile).filter(one -> one.getName().matches("node-\\d+-.*-\\d+(\\.new)?"))
                        .map(one -> Map.entry(one, one.lastModified())).sorted(Map.Entry.comparingByValue(Comparator.reverseOrder()))
                        .skip(FILES_MAX).map(Map.Entry::getKey).forEach(File::delete);
            }
            return Optional.empty();
        } catch (IOException e) {
            return Optional.of(e);
        }
    }

    /// The peers that the node had in its last run, unless it was given others.
    public List<Listing> recalledPeers() {
        return recalled;
    }

    /// Tells an operator where those peers are from, if there are any.
    public Optional<String> notice() {
        return recalled.isEmpty() ? Optional.empty() : Optional.of("remembers its cluster of " + recalled.size() + " nodes from " + file
                + "; if that is out of date, start the node with --members, or stop it and delete the file");
    }

    /// Returns when the peers are on the disk, or cannot be written.
    public synchronized void remember(List<Listing> peers) {
        if (!peers.equals(contents.peers)) {
            write(new Contents(contents.cluster, contents.termMillis, contents.hasOwnLocks, List.copyOf(peers)));
        }
    }

    @Override
    public long graceNanos() {
        return graceNanos;
    }

    @Override
    public boolean hadOwnLocks() {
        return hadOwnLocks;
    }

    @Override
    public synchronized void record(int termMillis, boolean isOwn) {
        boolean hasWaitedOut = clock.getAsLong() - startNanos >= graceNanos;
        boolean keepsEarlier = !hasWaitedOut || hasGranted;
        hasGranted = true;
        write(new Contents(contents.cluster, Math.max(keepsEarlier ? contents.termMillis : 0, termMillis),
                isOwn || (keepsEarlier && contents.hasOwnLocks), contents.peers));
    }

    private void write(Contents next) {
        contents = next;
        if (file == null) {
            return;
        }
        try {
            Path draft = Files.writeString(file.resolveSibling(file.getFileName() + ".new"), next.text());
            HostSystem.force(draft);
            HostSystem.force(Files.move(draft, file, StandardCopyOption.ATOMIC_MOVE).resolveSibling("."));
        } catch (IOException e) {
            warnOnce(e);
        }
    }

    private synchronized void warnOnce(IOException cause) {
        if (!hasFailed) {
            hasFailed = true;
            warnings.accept("the node cannot write " + file + " (" + cause + "), so a restart makes it forget its locks' terms, and its"
                    + " cluster unless that is stated by --members; choose another --state-dir");
        }
    }
}
