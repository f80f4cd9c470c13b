package io.leasehold.tools.types;

import io.leasehold.structures.StructureInfo;
import java.util.List;
import java.util.Optional;

/// The kinds of structure whose contents the command line knows.
public final class Types {
    public static final Contents MEMORY = new MemoryContents();
    /// By their codes in a dump, from 1.
    public static final List<Contents> ALL =
            List.of(new MapContents(), new QueueContents(), new CounterContents(), MEMORY, new SortedMapContents());

    private Types() {
    }

    public static Optional<Contents> named(String type) {
        return ALL.stream().filter(contents -> contents.type().equals(type)).findAny();
    }

    /// The structure as a dump holds it, if one can. An arena counts as its named memory.
    public static Optional<Item.Structure> of(StructureInfo info) {
        return named(info.type()).or(() -> named(info.kind().toString())).map(contents -> new Item.Structure(contents, info.name(),
                info.codecs(), info.capacity(), info.visibility(), info.replicas(), info.partitions()));
    }
}
