package io.leasehold.structures.internal.node.machine;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.reflect.Reflection;
import io.leasehold.lease.internal.resident.Chores;
import io.leasehold.lease.internal.resident.ResidentMemory;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/// The node's clock stands still and queries wait for an hour, so only the timer can end a rest.
@Timeout(60)
final class ParkedQueriesTest {
    private final BlockingQueue<Runnable> chores = new LinkedBlockingQueue<>();
    private final AtomicInteger refusals = new AtomicInteger();
    private final ResidentMemory memory = Reflection.newProxy(ResidentMemory.class, (_, method, arguments) -> switch (method.getName()) {
        case "nanos" -> 0L;
        case "chores" -> Reflection.newProxy(Chores.class,
                (_, _, chore) -> refusals.getAndDecrement() <= 0 && chores.add((Runnable) chore[0]));
        case "whenDone" -> {
            ((Runnable) arguments[0]).run();
            yield null;
        }
        default -> throw new UnsupportedOperationException(method.getName());
    });
    private byte progress;
    private final ParkedQueries queries = new ParkedQueries(memory, () -> progress, _ -> new byte[] {progress});

    private List<CompletableFuture<byte[]>> park(int count) {
        return Stream.generate(() -> queries.park(progress, new byte[1], TimeUnit.HOURS.toNanos(1))).limit(count).toList();
    }

    private void write() {
        progress++;
        queries.noteChange();
    }

    @Test
    void aFewQueriesNeverWaitForARest() {
        for (int i = 0; i < 2; i++) {
            List<CompletableFuture<byte[]>> few = park(3);
            write();
            assertThat(few).allMatch(CompletableFuture::isDone);
        }
    }

    @Test
    void theEndOfARestRespondsOnceToAllItsWrites_evenIfTheEngineWasBusyAtFirst() throws InterruptedException {
        List<CompletableFuture<byte[]>> first = park(4);
        write();
        assertThat(first).allMatch(CompletableFuture::isDone);

        refusals.set(2);
        List<CompletableFuture<byte[]>> second = park(4);
        write();
        write();
        assertThat(second).noneMatch(CompletableFuture::isDone);
        chores.take().run();

        assertThat(second).allSatisfy(response -> assertThat(response.getNow(null)).containsExactly(3));
    }
}
