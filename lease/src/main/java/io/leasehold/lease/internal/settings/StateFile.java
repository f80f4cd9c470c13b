package io.leasehold.lease.internal.settings;

import com.google.common.base.Preconditions;
import com.google.common.base.Splitter;
import io.leasehold.lease.internal.names.Listing;
import io.leasehold.lease.internal.names.LockCells;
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
import java.time.Duration;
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
/// shared MILLIS                              only if it has been told of a long term at its cluster's lock node
/// own-locks                                  only if it has granted locks of its own
/// peer NODE VERSION clear|suspect ADDRESS    once for each member
/// end
/// ```
public final class StateFile implements GrantedTerms {
    /// A directory keeps the files that were written last.
    static final int FILES_MAX = 1024;
    private static final int BYTES_MAX = 1 << 19;
    private static final String HEAD = "leasehold-node-state 1";
    private static final String SHARED = "shared";
    private static final String OWN_LOCKS = "own-locks";
    private static final String END = "end";

    private final @Nullable Path file;
    private final Consumer<String> warnings;
    private final LongSupplier clock;
    private final long startNanos;
    private final long graceNanos;
    private final boolean hadOwnLocks;
    private final List<Listing> recalled;
    private final Outlook outlook;
    // The monitor guards the rest.
    private Contents contents;
    private int grantedMillis;
    private boolean hasGrantedOwn;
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

    /// How far the node can rely on its file.
    private enum Outlook {
        SURE,
        /// The node has found no file, and takes this for its first run.
        FIRST,
        /// The next run may find nothing.
        FORGETFUL
    }

    private record Contents(String cluster, int termMillis, int sharedMillis, boolean hasOwnLocks, List<Listing> peers) {
        static Contents empty(String cluster, int termMillis) {
            return new Contents(cluster, termMillis, 0, false, List.of());
        }

        String text() {
            return peers.stream().map(one -> "peer " + one.node() + " " + one.version() + (one.isActive() ? " clear " : " suspect ")
                    + one.address() + "\n").collect(Collectors.joining("",
                            HEAD + "\ncluster " + cluster + "\nterm " + termMillis + "\n"
                                    + (sharedMillis > 0 ? SHARED + " " + sharedMillis + "\n" : "")
                                    + (hasOwnLocks ? OWN_LOCKS + "\n" : ""), END + "\n"));
        }

        static Contents parse(String text) {
            List<String> lines = text.lines().toList();
            Preconditions.checkArgument(lines.size() >= 4 && lines.getFirst().equals(HEAD) && lines.getLast().equals(END),
                    "it is damaged, or of a later release");
            int next = 3;
            int sharedMillis = lines.get(next).startsWith(SHARED) ? Integer.parseUnsignedInt(after(SHARED, lines.get(next++))) : 0;
            boolean hasOwnLocks = lines.get(next).equals(OWN_LOCKS);
            return new Contents(after("cluster", lines.get(1)), Integer.parseUnsignedInt(after("term", lines.get(2))), sharedMillis,
                    hasOwnLocks,
                    lines.subList(hasOwnLocks ? next + 1 : next, lines.size() - 1).stream().map(Contents::parsePeer).toList());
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

    private StateFile(@Nullable Path file, Contents contents, List<Listing> recalled, Outlook outlook, LongSupplier clock,
            Consumer<String> warnings) {
        this.file = file;
        this.contents = contents;
        this.recalled = recalled;
        this.outlook = outlook;
        this.clock = clock;
        this.warnings = warnings;
        hadOwnLocks = contents.hasOwnLocks;
        startNanos = clock.getAsLong();
        // That suffices even if this clock is 10 % fast and a holder's is 10 % slow.
        graceNanos = TimeUnit.MILLISECONDS.toNanos(contents.termMillis) * 11 / 9;
    }

    /// For a node that is durable, or listens at a port that the system has chosen.
    public static StateFile none() {
        return new StateFile(null, Contents.empty("", 0), List.of(), Outlook.SURE, () -> 0, _ -> { });
    }

    /// For a node that keeps no file, although clients may know its port from an earlier run.
    public static StateFile forgetful(LongSupplier clock) {
        return new StateFile(null, Contents.empty("", LockCells.ASSUMED_TERM_MILLIS), List.of(), Outlook.FORGETFUL, clock, _ -> { });
    }

    /// The directory of a node that is given none.
    public static Path usualDirectory(Map<String, String> environment, String userHome) {
        return Optional.ofNullable(environment.get("XDG_STATE_HOME")).map(Path::of).filter(Path::isAbsolute)
                .orElseGet(() -> Path.of(environment.getOrDefault("HOME", userHome), ".local", "state")).resolve("leasehold");
    }

    /// Reads the file of a node that is about to start. It leaves the file as it is, since another process may still have the port.
    ///
    /// @param directory `null` if the node is to keep no file
    /// @param maxTerm the longest that the node grants, which it waits out if its file is damaged
    public static StateFile open(@Nullable Path directory, Owner owner, Duration maxTerm, LongSupplier clock, Consumer<String> warnings) {
        if (directory == null) {
            return forgetful(clock);
        }
        Contents found = Contents.empty(owner.cluster(), 0);
        Path file = directory.toAbsolutePath().resolve(owner.fileName());
        boolean exists = Files.exists(file);
        if (exists) {
            try (InputStream in = Files.newInputStream(file)) {
                found = Contents.parse(new String(in.readNBytes(BYTES_MAX), StandardCharsets.UTF_8));
            } catch (IOException | IllegalArgumentException e) {
                warnings.accept("the node cannot read " + file + ", so it starts without what it knew of its cluster, and grants no lock"
                        + " until its --max-term has passed: " + e.getMessage());
                int longest = Math.clamp(maxTerm.toMillis(), LockCells.ASSUMED_TERM_MILLIS, Integer.MAX_VALUE);
                found = new Contents(owner.cluster(), longest, longest, true, List.of());
            }
        }
        List<Listing> recalled = owner.isStated || !found.cluster.equals(owner.cluster()) ? List.of() : found.peers;
        Optional<IOException> failure = prepare(directory);
        boolean isSure = !owner.isEphemeral && failure.isEmpty();
        int termMillis = isSure ? found.termMillis : Math.max(found.termMillis, LockCells.ASSUMED_TERM_MILLIS);
        Contents kept = new Contents(owner.cluster(), termMillis, found.sharedMillis, found.hasOwnLocks,
                found.cluster.equals(owner.cluster()) ? found.peers : List.of());
        Outlook outlook = !isSure ? Outlook.FORGETFUL : exists || owner.isStated ? Outlook.SURE : Outlook.FIRST;
        StateFile state = new StateFile(file, kept, recalled, outlook, clock, warnings);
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
            write(new Contents(contents.cluster, contents.termMillis, contents.sharedMillis, contents.hasOwnLocks, List.copyOf(peers)));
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
        boolean keepsEarlier = clock.getAsLong() - startNanos < graceNanos;
        grantedMillis = Math.max(grantedMillis, termMillis);
        hasGrantedOwn |= isOwn;
        write(new Contents(contents.cluster, Math.max(keepsEarlier ? contents.termMillis : 0, grantedMillis), contents.sharedMillis,
                hasGrantedOwn || (keepsEarlier && contents.hasOwnLocks), contents.peers));
    }

    /// Whether the node has found neither a file nor stated members. Its peers may still know that it has run before.
    public boolean seemsNew() {
        return outlook == Outlook.FIRST;
    }

    @Override
    public synchronized boolean remembers() {
        return outlook != Outlook.FORGETFUL && !hasFailed;
    }

    @Override
    public synchronized int sharedMillis() {
        return contents.sharedMillis;
    }

    @Override
    public synchronized void share(int termMillis) {
        if (termMillis > contents.sharedMillis) {
            write(new Contents(contents.cluster, contents.termMillis, termMillis, contents.hasOwnLocks, contents.peers));
        }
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
            warnings.accept("the node cannot write " + file + " (" + cause + "), so it grants locks only for the usual term, and a restart"
                    + " makes it forget its cluster unless that is stated by --members; choose another --state-dir");
        }
    }
}
