package io.leasehold.replication.state;

import io.leasehold.replication.objects.Chunks;
import io.leasehold.replication.objects.Instance;
import io.leasehold.replication.objects.ObjectHost;
import io.leasehold.structures.ObjectType;
import io.leasehold.structures.internal.replicated.protocol.Answer;
import io.leasehold.structures.internal.replicated.protocol.Command;
import io.leasehold.structures.internal.replicated.protocol.Operation;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.System.Logger.Level;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// An object of a user's type, or a sorted map.
///
/// A replica that cannot run it *suspends* it: it drops the state, skips the object's commands and lets no snapshot of the group succeed.
/// The disk thus keeps all that a restart needs. The group's other structures go on, because nothing that they see depends on an object:
/// it keeps its own answers, and takes none of an entry's room.
public final class HeldObject extends Held {
    private static final System.Logger LOG = System.getLogger(HeldObject.class.getName());

    private final Tables tables;
    private final ObjectHost host;
    private KeptAnswers kept = new KeptAnswers();
    /// `null` once the object is suspended or destroyed.
    private volatile @Nullable Instance<?, ?, ?> instance;
    private volatile @Nullable String suspension;
    private volatile long storedBytes;

    HeldObject(Entry.Attach origin, Tables tables, ObjectHost host) {
        super(origin);
        this.tables = tables;
        this.host = host;
        String lack = host.lack(origin.spec());
        try {
            if (lack != null) {
                suspend(lack, null);
            } else {
                use(Instance.create(host, origin.spec()));
            }
        } catch (ExecutionException e) {
            suspend("creating it failed", e.getCause());
        }
    }

    /// Why this replica does not run the object; `null` if it does.
    public @Nullable String suspension() {
        return suspension;
    }

    private void use(@Nullable Instance<?, ?, ?> next) {
        instance = next;
        long growth = (next == null ? 0 : next.sizeBytes()) - storedBytes;
        storedBytes = next == null ? 0 : next.sizeBytes();
        tables.noteGrowth(growth);
        host.noteGrowth(growth);
    }

    private void suspend(String reason, @Nullable Throwable cause) {
        destroy();
        suspension = cause == null ? reason : reason + ": " + Instance.describe(cause);
        LOG.log(Level.ERROR, "this node suspends the " + spec().kind().noun() + " '" + spec().name() + "', because " + suspension
                + ". Its state stays on the disk, and the log of its group grows until you mend the cause and restart the node, or destroy"
                + " the object", cause);
    }

    /// Runs the commands of one entry, each once, with the outcome that they would have in the order of the log.
    List<Answer> invoke(List<Command> commands, Moment now) {
        kept.forgetOld(now.timeMicros);
        List<Answer> answers = new ArrayList<>(commands.size());
        while (answers.size() < commands.size()) {
            // A second command of a lane may be a retry, which needs the answer to the first.
            Set<UUID> lanes = new HashSet<>();
            int end = answers.size();
            while (end < commands.size() && lanes.add(commands.get(end).lane())) {
                end++;
            }
            answers.addAll(invokeDistinct(commands.subList(answers.size(), end), now));
        }
        return answers;
    }

    private List<Answer> invokeDistinct(List<Command> commands, Moment now) {
        Instance<?, ?, ?> running = instance;
        if (running != null) {
            List<@Nullable Answer> earlier = new ArrayList<>();
            List<byte[]> fresh = new ArrayList<>();
            for (Command command : commands) {
                earlier.add(kept.instead(command));
                if (earlier.getLast() == null) {
                    fresh.add(((Operation.Invoke) command.operation()).operation());
                }
            }
            try {
                List<Answer> results = running.apply(fresh, now.roomBytes());
                use(running);
                return merge(commands, earlier, results, now);
            } catch (ExecutionException e) {
                suspend("entry " + now.index + " of its log failed", e.getCause());
            }
        }
        return Collections.nCopies(commands.size(), new Answer.Suspended(true, Objects.requireNonNull(suspension)));
    }

    private List<Answer> merge(List<Command> commands, List<@Nullable Answer> earlier, List<Answer> results, Moment now) {
        List<Answer> answers = new ArrayList<>(commands.size());
        int taken = 0;
        for (Command command : commands) {
            Answer answer = earlier.get(answers.size());
            if (answer == null) {
                answer = results.get(taken++);
                kept.keep(command, answer, now.timeMicros);
            }
            answers.add(answer);
        }
        return answers;
    }

    /// Runs a query on the state as it is between two entries. The caller must know that this replica is up to date.
    public CompletableFuture<Answer> query(byte[] operation) {
        Instance<?, ?, ?> running = instance;
        return running == null ? CompletableFuture.completedFuture(new Answer.Unsure()) : running.query(operation);
    }

    @Override
    Answer execute(Operation operation, Moment now) {
        return operation instanceof Operation.Count ? new Answer.Value(0) : misfit(operation);
    }

    @Override
    long dueMicros() {
        return kept.dueMicros();
    }

    @Override
    void expire(Moment now) {
        kept.forgetOld(now.timeMicros);
    }

    @Override
    Image capture() {
        Instance<?, ?, ?> running = instance;
        if (running == null) {
            return failing("it is suspended");
        }
        try {
            return Image.concat(List.of(kept.capture(), imageOf(running.capture())));
        } catch (ExecutionException e) {
            return failing(String.valueOf(e.getMessage()));
        }
    }

    private Image failing(String reason) {
        return _ -> {
            throw new IllegalStateException("there is no snapshot of '" + spec().name() + "': " + reason);
        };
    }

    private Image imageOf(ObjectType.Snapshot snapshot) {
        return new Image() {
            @Override
            public void writeTo(Consumer<byte[]> records) {
                try {
                    Chunks.write(snapshot, records);
                } catch (IOException e) {
                    throw new UncheckedIOException(e);
                }
            }

            @Override
            public void release() {
                try {
                    snapshot.release();
                } catch (RuntimeException | Error e) {
                    // The images of the other structures must be released all the same.
                    LOG.log(Level.WARNING, "releasing a snapshot of '" + spec().name() + "' failed", e);
                }
            }
        };
    }

    @Override
    void load(Supplier<byte[]> records) {
        kept.load(records);
        Chunks chunks = new Chunks(records);
        Instance<?, ?, ?> empty = instance;
        Throwable failure = null;
        try {
            use(empty == null ? null : empty.restore(new DataInputStream(chunks)));
        } catch (Exception | Error e) {
            failure = e;
        }
        // This throws if the file is damaged, which is no fault of the type.
        long unread = chunks.skipRest();
        if (empty != null && (failure != null || unread > 0)) {
            suspend(failure != null ? "restoring it failed" : "its type has left " + unread + " bytes of its snapshot unread", failure);
        }
    }

    @Override
    public String heap() {
        return "";
    }

    @Override
    public long storedBytes() {
        return storedBytes;
    }

    @Override
    void destroy() {
        Instance<?, ?, ?> running = instance;
        if (running != null) {
            running.abandon();
        }
        use(null);
        kept = new KeptAnswers();
    }
}
