package io.leasehold.structures.internal.node.machine;

import com.google.common.base.Suppliers;
import io.leasehold.lease.internal.resident.ResidentMemory;
import io.leasehold.structures.internal.format.machine.MachineSettings;
import io.leasehold.structures.internal.node.Service;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Starts the unreplicated machines of one node. Thread-safe.
public final class MachineDriver {
    private final Supplier<ObjectHost> library = Suppliers.memoize(ObjectHost::ofLibrary);
    /// Loading a user's types runs their code and may fail, so it waits until an object needs one.
    private final Supplier<ObjectHost> all;

    /// @param types finds the types of users
    public MachineDriver(@Nullable ClassLoader types) {
        // The clock decides only whether the changes of one entry run in parallel, and here each entry has one.
        all = Suppliers.memoize(() -> ObjectHost.load(types, () -> 0));
    }

    /// Serves the machine in a `MachineRoot`.
    public Service open(ResidentMemory memory) {
        return open(memory, new SpecFormat(memory));
    }

    public Service openWorkQueue(ResidentMemory memory) {
        return open(memory, new WorkFormat(memory));
    }

    private Service open(ResidentMemory memory, MachineFormat format) {
        MachineSettings settings = format.settings();
        boolean isBounded = library.get().has(settings.type());
        return new MachineService(memory, format, new VolatileMachine(memory, settings, format.purpose(), isBounded,
                isBounded ? library : all));
    }
}
