package io.leasehold.examples.faas;

import io.leasehold.examples.faas.Function.Place;
import io.leasehold.lease.NamedMemory;
import io.leasehold.lease.Session;
import java.util.List;
import java.util.stream.IntStream;

/// Runs the chain on the caller's thread, so that a benchmark measures the functions and not the start of their processes. Not thread-safe.
public final class Thumbnails {
    private final Access access;
    private final List<Place> links;

    /// @param linkBytes the room for each function's input, which must hold the picture at four bytes a pixel
    public Thumbnails(Session session, Access access, int linkBytes) {
        this.access = access;
        links = IntStream.rangeClosed(0, Stage.values().length).mapToObj(link -> {
            NamedMemory memory = session.openOrCreate("thumbnails.link" + link, linkBytes);
            return new Place(memory.address(), memory.lengthBytes());
        }).toList();
    }

    /// Returns the thumbnail of an encoded picture, as PNG.
    public byte[] run(byte[] picture) {
        try (Range input = access.open(Function.toWrite(links.getFirst()))) {
            Frame.encoded(picture).write(input);
        }
        Stage[] stages = Stage.values();
        for (int link = 0; link < stages.length; link++) {
            Function.invoke(stages[link], access, links.get(link), links.get(link + 1));
        }
        try (Range output = access.open(Function.toRead(links.getLast()))) {
            return Frame.read(output).content();
        }
    }
}
