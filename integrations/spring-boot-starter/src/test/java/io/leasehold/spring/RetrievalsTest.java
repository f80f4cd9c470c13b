package io.leasehold.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class RetrievalsTest {
    private static final ThreadLocal<String> TENANT = new InheritableThreadLocal<>();

    private final Queue<Runnable> pool = new ArrayDeque<>();
    private final Retrievals retrievals = new Retrievals(pool::add);

    /// Spring passes the failure to the application's error handler, and may then call the method from the same stage.
    @Test
    void aFailedLookupReachesAStageThatInheritsFromTheCaller() {
        RuntimeException failure = new ArithmeticException();
        TENANT.set("north");
        CompletableFuture<?> result = retrievals.lookUp(() -> {
            throw failure;
        });
        TENANT.remove();
        CompletableFuture<List<Object>> seen = result.handle((_, thrown) -> List.of(thrown, String.valueOf(TENANT.get())));

        pool.remove().run();

        assertThat(seen.join()).containsExactly(failure, "north");
        assertThatThrownBy(result::join).isInstanceOf(CompletionException.class).cause().isSameAs(failure);
    }
}
