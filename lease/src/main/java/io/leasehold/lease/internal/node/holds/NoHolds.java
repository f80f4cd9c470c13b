package io.leasehold.lease.internal.node.holds;

import io.leasehold.lease.internal.resident.ResidentHolds;
import java.nio.ByteBuffer;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/// Stands for the machine at a node that is durable or has no engine, where clients can only lease locks.
final class NoHolds implements ResidentHolds {
    @Override
    public CompletableFuture<byte[]> serve(ByteBuffer request, Client caller, boolean mayPark) {
        throw new IllegalStateException("the node offers no holds");
    }

    @Override
    public boolean isOfNobody(ByteBuffer request) {
        return false;
    }

    @Override
    public boolean advance() {
        return false;
    }

    @Override
    public void review() {
    }

    @Override
    public void destroy(String name) {
    }

    @Override
    public boolean isHeld(String name) {
        return false;
    }

    @Override
    public boolean isAwaited(String name) {
        return false;
    }

    @Override
    public @Nullable Client firstOf(String name) {
        return null;
    }

    @Override
    public Set<String> names() {
        return Set.of();
    }

    @Override
    public boolean hasClaimsOf(Client caller) {
        return false;
    }

    @Override
    public void dismissParticipants() {
    }

    @Override
    public boolean isIdle() {
        return true;
    }
}
