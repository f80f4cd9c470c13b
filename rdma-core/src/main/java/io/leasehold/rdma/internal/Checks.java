package io.leasehold.rdma.internal;

import io.leasehold.rdma.AccessFlag;
import io.leasehold.rdma.DeviceAttributes;
import io.leasehold.rdma.EndpointAddress;
import io.leasehold.rdma.MemoryWindowType;
import io.leasehold.rdma.QueuePairOptions;
import io.leasehold.rdma.QueuePairState;
import io.leasehold.rdma.RdmaError;
import io.leasehold.rdma.RdmaException;
import java.lang.foreign.MemorySegment;
import java.util.List;
import java.util.Set;

/// The checks that both providers make on the control path. Each fails with an [RdmaException].
public final class Checks {
    private Checks() {
    }

    public static RdmaException exhausted(String what, int limit) {
        return new RdmaException(RdmaError.OUT_OF_RESOURCES,
                "all " + limit + " " + what + " of the device are in use; close some, or open the device with more");
    }

    public static void demandRange(String name, int value, int least, int most) {
        if (value < least || value > most) {
            throw new RdmaException(RdmaError.INVALID_ARGUMENT, name + " is " + value + ", outside " + least + " to " + most);
        }
    }

    public static void demandWithin(DeviceAttributes limits, QueuePairOptions wanted) {
        demandRange("maxSendRequests", wanted.maxSendRequests(), 1, limits.maxWorkRequests());
        demandRange("maxReceiveRequests", wanted.maxReceiveRequests(), 0, limits.maxWorkRequests());
        demandRange("maxInlineBytes", wanted.maxInlineBytes(), 0, limits.maxInlineBytes());
        demandRange("maxReadAtomic", wanted.maxReadAtomic(), 1, limits.maxReadAtomic());
    }

    public static void demandWindowType(DeviceAttributes device, MemoryWindowType type) {
        if (!device.windowTypes().contains(type)) {
            throw new RdmaException(RdmaError.UNSUPPORTED, "device " + device.name() + " has no memory windows of " + type
                    + "; it has " + device.windowTypes());
        }
    }

    /// Checks that `memory` can be registered with `access`, and returns those rights as a mask.
    public static int registrationMask(MemorySegment memory, Set<AccessFlag> access) {
        if (!memory.isNative() || memory.byteSize() == 0) {
            throw new RdmaException(RdmaError.INVALID_ARGUMENT,
                    "memory " + memory + " cannot be registered; give a native segment that is not empty");
        }
        int mask = AccessFlag.mask(access.toArray(AccessFlag[]::new));
        if ((AccessFlag.REMOTE_WRITE.in(mask) || AccessFlag.REMOTE_ATOMIC.in(mask)) && !AccessFlag.LOCAL_WRITE.in(mask)) {
            throw new RdmaException(RdmaError.INVALID_ARGUMENT, "access " + access + " needs LOCAL_WRITE as well");
        }
        return mask;
    }

    public static void demandPrivateData(byte[] privateData, int maxBytes) {
        if (privateData.length > maxBytes) {
            throw new RdmaException(RdmaError.INVALID_ARGUMENT,
                    "private data of " + privateData.length + " bytes; at most " + maxBytes + " are possible");
        }
    }

    public static void demandProvider(EndpointAddress remote, String own) {
        if (!remote.provider().equals(own)) {
            throw new RdmaException(RdmaError.INVALID_ARGUMENT,
                    "connecting to " + remote + ": that address is of provider '" + remote.provider() + "', this device '" + own + "'");
        }
    }

    /// Checks that queue pair `number` is not being connected, and is in one of the states `from`.
    public static void demandState(int number, String transition, QueuePairState now, boolean isConnecting, QueuePairState... from) {
        if (isConnecting) {
            throw new RdmaException(RdmaError.INVALID_STATE,
                    "queue pair " + number + " is being connected; " + transition + " is not possible");
        }
        if (!List.of(from).contains(now)) {
            throw new RdmaException(RdmaError.INVALID_STATE, "queue pair " + number + " is in " + now + "; " + transition
                    + " is possible from " + List.of(from));
        }
    }
}
