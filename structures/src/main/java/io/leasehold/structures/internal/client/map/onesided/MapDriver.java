package io.leasehold.structures.internal.client.map.onesided;

import io.leasehold.lease.LeaseException;
import io.leasehold.lease.NodeUnavailableException;
import io.leasehold.lease.OutcomeUnknownException;
import io.leasehold.lease.internal.resident.NoInline;
import io.leasehold.structures.internal.client.map.change.Change;
import io.leasehold.structures.internal.client.map.change.Intent;
import io.leasehold.structures.internal.client.map.change.MapPath;
import io.leasehold.structures.internal.client.map.change.Remapping;
import io.leasehold.structures.internal.client.map.resize.Resizer;
import io.leasehold.structures.internal.client.map.state.MapContext;
import io.leasehold.structures.internal.memory.Access;
import io.leasehold.structures.internal.memory.BulkChange;
import io.leasehold.structures.internal.memory.Pool;
import io.leasehold.structures.internal.memory.StaleAccess;
import io.leasehold.structures.internal.retry.RetryBudget;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// Carries operations out: one, or several at once whose phases share doorbells. Thread-safe.
public final class MapDriver<K, V> implements MapPath<K, V> {
    private static final System.Logger LOG = System.getLogger(MapDriver.class.getName());
    /// Keys whose operations run at once in a batch.
    public static final int BATCH_KEYS = 64;
    /// Keys whose operations share doorbells.
    public static final int GROUP_KEYS = 32;
    /// About how many bytes one doorbell moves at most; more waits for the next one.
    private static final int DOORBELL_BYTES_MAX = 1 << 20;
    private static final int POOLED_RUNS = 256;
    /// Doorbells that an operation may take before its time is looked at.
    private static final int FREE_ROUNDS = 16;
    /// Doorbells after which the timeout starts. An operation without retries needs no more, and so never reads the clock for it.
    private static final int UNTIMED_ROUNDS = 5;
    /// Pauses that a split may take, about 3 ms in all, before whoever waits for it looks whether its owner lives.
    private static final int PATIENT_PAUSES = 12;

    private final MapContext<K, V> context;
    private final Resizer resizer;
    private final MapTurns turns;
    private final Pool<Run> idle = new Pool<>(POOLED_RUNS);
    private final Pool<RememberedGets<K, V>> idleGets = new Pool<>(POOLED_RUNS);
    private final Pool<ShortGet<K, V>> idleShortGets = new Pool<>(POOLED_RUNS);

    public MapDriver(MapContext<K, V> context, Resizer resizer) {
        this.context = context;
        this.resizer = resizer;
        turns = new MapTurns(context);
    }

    private Run borrow() {
        Run pooled = idle.take();
        return pooled != null ? pooled : new Run();
    }

    /// Carries out one operation.
    ///
    /// @param name of the operation, for messages
    @Override
    public <I extends Intent<V>> I run(String name, K key, I intent) {
        Run run = borrow();
        try {
            run.carryOut(name, key, intent);
            return intent;
        } finally {
            close(run);
        }
    }

    @Override
    public long count() {
        return context.counters().count(context.budget("mappingCount"));
    }

    /// The value of an entry, if there is one.
    @Override
    public @Nullable V get(K key) {
        if (RememberedGet.suits(context)) {
            ShortGet<K, V> pooled = idleShortGets.take();
            ShortGet<K, V> get = pooled != null ? pooled : new ShortGet<>(context);
            try {
                if (get.tryGet(key)) {
                    return get.takeValue();
                }
            } finally {
                idleShortGets.give(get);
            }
        }
        return getByPhases(key);
    }

    private @Nullable V getByPhases(K key) {
        Run run = borrow();
        try {
            run.carryOut("get", key, run.get);
            return run.get.takePrevious();
        } finally {
            close(run);
        }
    }

    /// Carries out the changes from `first` to before `end`, phase by phase together, with a shorter way for gets whose places are
    /// remembered.
    ///
    /// All are carried out as far as they can be, whatever becomes of some; then a failure is thrown, one that is in doubt first.
    /// Those that an earlier call has carried out are left out.
    /// A failure among [#BATCH_KEYS] changes leaves the later ones undone.
    @Override
    public void runBatch(String name, List<K> keys, List<Change<V>> changes, int first, int end) {
        for (int from = first; from < end; from += BATCH_KEYS) {
            runTogether(name, keys, changes, from, Math.min(end, from + BATCH_KEYS));
        }
    }

    private void runTogether(String name, List<K> keys, List<Change<V>> changes, int first, int end) {
        long all = 0;
        for (int i = first; i < end; i++) {
            all |= changes.get(i).isDone() ? 0 : 1L << i - first;
        }
        long gets = RememberedGets.among(changes, first, end) & all;
        Team team = new Team(name, keys, changes, first);
        try {
            boolean isWorthIt = RememberedGets.areWorthIt(context, Long.bitCount(gets), end - first);
            team.carryOut(isWorthIt ? beside(team, changes, all & ~gets, gets) : all);
        } finally {
            team.close();
        }
    }

    /// As [#runBatch], for at most [#BATCH_KEYS] remappings.
    @Override
    public void runAll(String name, List<K> keys, List<Remapping<V>> remappings) {
        long all = 0;
        for (int i = 0; i < keys.size(); i++) {
            all |= remappings.get(i).isDone() ? 0 : 1L << i;
        }
        Team team = new Team(name, keys, remappings, 0);
        try {
            team.carryOut(all);
        } finally {
            team.close();
        }
    }

    /// Carries out those of `gets` that it can while the others are on the way, which may take several round trips.
    ///
    /// @return those that are still to be carried out
    private long beside(Team team, List<Change<V>> changes, long others, long gets) {
        RememberedGets<K, V> pooled = idleGets.take();
        RememberedGets<K, V> remembered = pooled != null ? pooled : new RememberedGets<>(context);
        long left = 0;
        try {
            // The gets are posted first: behind a change of the same key they would not find what is remembered.
            team.start(others | gets & ~remembered.post(team.keys, changes, team.first, gets));
            while (remembered.isUnderway()) {
                left |= remembered.takeNext(changes, team.first);
                team.advance();
            }
            team.fail(remembered.failure());
        } catch (RuntimeException e) {
            team.fail(e);
        } finally {
            remembered.close();
            idleGets.give(remembered);
        }
        return left;
    }

    /// Operations of a batch on their way: in groups, of which one is prepared while the node has the others.
    private final class Team {
        private final String name;
        private final List<K> keys;
        private final List<? extends Intent<V>> changes;
        private final int first;
        private final List<Run> runs = new ArrayList<>(BATCH_KEYS / GROUP_KEYS + 1);
        private @Nullable RuntimeException failure;

        /// @param first what the lowest bit of those that are to be carried out stands for
        Team(String name, List<K> keys, List<? extends Intent<V>> changes, int first) {
            this.name = name;
            this.keys = keys;
            this.changes = changes;
            this.first = first;
        }

        /// Has the node begin with those whose bits are set.
        void start(long bits) {
            try {
                for (long left = bits; left != 0;) {
                    left = startGroup(left);
                }
            } catch (RuntimeException e) {
                fail(e);
            }
        }

        /// @return the bits of those that it has left
        private long startGroup(long bits) {
            Run run = borrow();
            runs.add(run);
            run.start(name, runs.getFirst());
            long left = bits;
            for (int i = 0; i < GROUP_KEYS && left != 0; i++) {
                int at = first + Long.numberOfTrailingZeros(left);
                run.add(keys.get(at), changes.get(at));
                left &= left - 1;
            }
            run.open();
            run.post();
            return left;
        }

        /// Carries out one phase of each, and has the node begin with the next.
        ///
        /// @return whether there is more to do
        boolean advance() {
            boolean more = false;
            for (int i = 0; i < runs.size(); i++) {
                try {
                    more |= runs.get(i).advance(true);
                } catch (RuntimeException e) {
                    fail(e);
                }
            }
            return more;
        }

        /// Takes note of what kept some from being carried out.
        void fail(@Nullable RuntimeException e) {
            failure = e == null ? failure : BulkChange.joined(failure, e);
        }

        /// Carries out those whose bits are set, and all that were begun before.
        void carryOut(long bits) {
            start(bits);
            boolean more = true;
            while (more) {
                more = advance();
            }
            if (failure != null) {
                throw failure;
            }
        }

        /// Ends whatever is on the way.
        void close() {
            runs.forEach(MapDriver.this::close);
        }
    }

    /// What closing one throws is of a session that has ended, of which the caller learns otherwise.
    private void close(Run run) {
        try {
            run.close();
        } catch (LeaseException | IllegalStateException e) {
            LOG.log(System.Logger.Level.DEBUG, "map '" + context.name() + "': an access was not given back", e);
        }
        idle.give(run);
    }

    /// Operations on their way through one access: one alone, or a group of a batch. Reused, so that it allocates nothing.
    private final class Run {
        /// For an operation that asks for a value alone.
        private final Change<V> get = Change.get(context.codecs().values());
        /// Of these the first `count` are under way.
        private final List<MapOperation<K, V>> operations = new ArrayList<>(1);
        private int count;
        /// For a group only.
        private @Nullable BlockWrites writes;
        /// What `LocationCache.touch` returned.
        @SuppressWarnings("unused")
        private long touched;
        private String name = "";
        private long since;
        private @Nullable Access access;
        /// The group whose time is that of all groups of a batch.
        private Run leader = this;
        /// Whether the steps of a round were posted, and are still to be looked at.
        private boolean isUnderway;
        /// Whether all of them were given to the access.
        private boolean executes;
        /// Why they were not.
        private @Nullable RuntimeException refused;
        private boolean hasEnded;
        private boolean isDone;
        private int rounds;
        private int pauses;
        private boolean hasLookedAgain;
        private @Nullable RetryBudget budget;
        private @Nullable RuntimeException failure;

        void start(String newName, Run newLeader) {
            name = newName;
            leader = newLeader;
            since = Long.MAX_VALUE;
            isUnderway = false;
            executes = false;
            hasEnded = true;
            isDone = true;
            hasLookedAgain = false;
            rounds = 0;
            pauses = 0;
        }

        /// Takes one more operation on.
        void add(K key, Intent<V> intent) {
            if (intent.writes()) {
                context.memory().requireWritable();
            }
            if (count == operations.size()) {
                operations.add(new MapOperation<>(context, turns));
            }
            MapOperation<K, V> operation = operations.get(count++);
            isDone = false;
            operation.prepare(key, intent);
            if (intent instanceof Change<V> change ? change.isConditional() : intent.writes()) {
                turns.giveWay(operation.hash());
            }
        }

        /// Begins all operations, and borrows the access if there is anything left to do.
        void open() {
            if (count > 1) {
                long sum = 0;
                for (int i = 0; i < count; i++) {
                    sum ^= context.locations().touch(operations.get(i).tag());
                }
                touched = sum;
            }
            for (int i = 0; i < count; i++) {
                MapOperation<K, V> operation = operations.get(i);
                since = Math.min(since, operation.begin());
                hasEnded &= operation.next() == MapStep.DONE;
            }
            isDone = hasEnded;
            if (!hasEnded) {
                access = since == Long.MAX_VALUE ? context.memory().access() : context.memory().access(since);
            } else {
                context.memory().requireNotDestroyed();
            }
        }

        /// Carries out one operation alone.
        void carryOut(String newName, K key, Intent<V> intent) {
            start(newName, this);
            add(key, intent);
            open();
            NoInline.repeat(run -> run.advance(false), this);
        }

        private Access access() {
            return Objects.requireNonNull(access);
        }

        /// Carries out one phase of each operation, or what is left of it after [#post].
        ///
        /// @param posts whether to post the next one as well
        /// @return whether there is more to do
        boolean advance(boolean posts) {
            if (hasEnded || access == null) {
                return false;
            }
            hasEnded = true;
            if (goOn()) {
                hasEnded = false;
                if (posts) {
                    post();
                }
                return true;
            }
            if (failure != null) {
                throw failure;
            }
            isDone = true;
            mergeNowAndThen();
            return false;
        }

        /// Carries out a phase, and what has to happen before the next one.
        private boolean goOn() {
            try {
                boolean more = round();
                if (more) {
                    splitOrWait();
                    if (++rounds > FREE_ROUNDS) {
                        budget().retry(phase(), null);
                    } else if (rounds == UNTIMED_ROUNDS) {
                        budget();
                    }
                }
                return more;
            } catch (LeaseException | IllegalStateException e) {
                if (haveAllTakenEffect()) {
                    // The number of entries stays wrong, as if this client had died.
                    return false;
                }
                throw unlessInDoubt(e);
            } catch (RuntimeException e) {
                // One operation's codec has failed, and another may have taken effect without its result.
                throw unlessInDoubt(e);
            }
        }

        private boolean haveAllTakenEffect() {
            for (int i = 0; i < count; i++) {
                if (operations.get(i).next() != MapStep.DONE && !operations.get(i).hasTakenEffect()) {
                    return false;
                }
            }
            return true;
        }

        /// Ends whatever is on the way, and forgets what only this run needed.
        void close() {
            Access borrowed = access;
            if (borrowed != null && isUnderway && refused == null) {
                try {
                    borrowed.execute();
                } catch (RuntimeException _) {
                    // A failure is on its way to the caller already: this is only to have nothing on the way any more.
                }
            }
            access = null;
            refused = null;
            budget = null;
            failure = null;
            leader = this;
            try {
                if (borrowed != null) {
                    borrowed.close();
                }
            } finally {
                for (int i = 0; i < count; i++) {
                    operations.get(i).end(isDone, executes);
                }
                count = 0;
            }
        }

        /// Looks after some removals whether they have left too little to be worth two subtables.
        private void mergeNowAndThen() {
            for (int i = 0; i < count; i++) {
                if (operations.get(i).hasEmptied() && resizer.looksAround()) {
                    resizer.mergeAround(operations.get(i).hash(), context.budget("merge"));
                    return;
                }
            }
        }

        private RetryBudget budget() {
            if (leader != this) {
                return leader.budget();
            }
            if (budget == null) {
                budget = context.budget(name);
            }
            return budget;
        }

        private String phase() {
            for (int i = 0; i < count; i++) {
                if (operations.get(i).next() != MapStep.DONE) {
                    return operations.get(i).phase();
                }
            }
            return "DONE";
        }

        /// Has the node begin with the next phase, if there is one.
        void post() {
            if (hasEnded) {
                return;
            }
            isUnderway = true;
            try {
                addSteps();
                access().post();
            } catch (RuntimeException e) {
                refused = e;
            }
        }

        private boolean round() {
            try {
                if (isUnderway) {
                    isUnderway = false;
                    RuntimeException thrown = refused;
                    if (thrown != null) {
                        refused = null;
                        throw thrown;
                    }
                } else {
                    addSteps();
                }
                access().execute();
            } catch (StaleAccess e) {
                return startOver(null, e);
            } catch (OutcomeUnknownException e) {
                return startOver(e, e);
            } catch (LeaseException | IllegalStateException e) {
                if (!(e instanceof NodeUnavailableException) || hasLookedAgain || !context.memory().isSpread()) {
                    // The failure speaks of one step, and a decision before it has taken effect all the same.
                    takeExecuted(0, null);
                    throw e;
                }
                // What this client remembers may lead to a node that the operations do not need any more.
                hasLookedAgain = true;
                return startOver(null, e);
            }
            boolean more = false;
            for (int i = 0; i < count; i++) {
                MapOperation<K, V> operation = operations.get(i);
                if (operation.isPosted()) {
                    take(i);
                }
                more |= operation.next() != MapStep.DONE;
            }
            return more;
        }

        /// An operation that is in doubt may have taken effect, whatever has kept it from finding that out.
        private RuntimeException unlessInDoubt(RuntimeException failed) {
            OutcomeUnknownException doubt = null;
            for (int i = 0; i < count && doubt == null && !(failed instanceof OutcomeUnknownException); i++) {
                doubt = operations.get(i).doubt();
            }
            return RetryBudget.unlessInDoubt(failed, doubt);
        }

        private void addSteps() {
            access().next();
            executes = false;
            if (count > 1 && !context.memory().isSpread()) {
                addBlocks();
            }
            int bytes = 0;
            for (int i = 0; i < count; i++) {
                MapOperation<K, V> operation = operations.get(i);
                if (operation.next() == MapStep.DONE || bytes >= DOORBELL_BYTES_MAX) {
                    operation.pass();
                } else {
                    access().relyFrom(operation.since());
                    bytes += operation.post(access());
                }
            }
            executes = true;
        }

        /// In the memory of one node what is added first is carried out first, whichever operation it belongs to.
        private void addBlocks() {
            if (writes == null) {
                writes = new BlockWrites(context.memory());
            }
            writes.clear();
            for (int i = 0; i < count; i++) {
                if (operations.get(i).next() != MapStep.DONE) {
                    operations.get(i).postBlock(access(), writes);
                }
            }
            writes.end(access());
        }

        private void take(int index) {
            MapOperation<K, V> operation = operations.get(index);
            try {
                access().relyFrom(operation.since());
                operation.take(access());
            } catch (OutcomeUnknownException e) {
                // The others of the batch are carried out all the same: the caller learns of this one.
                operation.giveUp();
                failure = BulkChange.joined(failure, e);
            } catch (RuntimeException e) {
                // A retry of the batch must leave out the decisions that this doorbell has carried.
                takeExecuted(index + 1, null);
                throw failure == null ? e : BulkChange.joined(failure, e);
            }
        }

        /// Takes note of the steps that were executed, for the operations from `first` on, when the round breaks off.
        private void takeExecuted(int first, @Nullable OutcomeUnknownException unknown) {
            for (int i = first; i < count && executes; i++) {
                MapOperation<K, V> operation = operations.get(i);
                if (operation.isPosted()) {
                    access().relyFrom(operation.since());
                    operation.interrupted(access(), unknown);
                }
            }
        }

        private boolean startOver(@Nullable OutcomeUnknownException unknown, RuntimeException cause) {
            takeExecuted(0, unknown);
            boolean more = false;
            for (int i = 0; i < count; i++) {
                MapOperation<K, V> operation = operations.get(i);
                if (operation.next() != MapStep.DONE) {
                    operation.restart();
                    more = true;
                }
            }
            access().restart();
            if (more) {
                budget().retry(phase(), cause);
            }
            return more;
        }

        /// Does what the operations that cannot go on need, if none can.
        private void splitOrWait() {
            MapOperation<K, V> full = null;
            MapOperation<K, V> waiting = null;
            boolean isRival = false;
            for (int i = 0; i < count; i++) {
                MapOperation<K, V> operation = operations.get(i);
                switch (operation.next()) {
                    case AGAIN -> {
                        return;
                    }
                    case SPLIT -> full = operation;
                    case AWAIT_SPLIT -> waiting = operation;
                    case AWAIT_RIVAL -> isRival = true;
                    case DONE -> {
                    }
                }
            }
            if (full != null) {
                if (!resizer.split(full.hash(), full.subtable(), budget())) {
                    pause();
                }
            } else if (waiting != null && pauses >= PATIENT_PAUSES) {
                resizer.finish(waiting.hash(), waiting.subtable(), budget());
                pauses = 0;
            } else if (waiting != null || isRival) {
                pause();
            }
        }

        private void pause() {
            RetryBudget.pauseForRival(context.memory(), pauses++);
        }
    }
}
