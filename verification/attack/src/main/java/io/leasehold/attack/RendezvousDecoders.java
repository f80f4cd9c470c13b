package io.leasehold.attack;

import static io.leasehold.attack.Decoder.promise;

import io.leasehold.rdma.EndpointAddress;
import io.leasehold.rdma.MemcachedConf;
import io.leasehold.rdma.internal.BarrierRecord;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/// What is read of boards and files that find a cluster.
public final class RendezvousDecoders {
    private RendezvousDecoders() {
    }

    /// All of them.
    public static List<Decoder> all() {
        return List.of(
                new Decoder("memcached.conf", bytes -> file(bytes, MemcachedConf::read),
                        List.of(text("10.0.0.1\n11211\n"), text("# people\n\nhost.example\r\n 7 \n"))),
                new Decoder("barrier", RendezvousDecoders::barrier,
                        List.of(BarrierRecord.EMPTY.joinedBy(1).joinedBy(2).confirmedBy(1, 2).confirmedBy(2, 2).joinedBy(3).encode())),
                new Decoder("endpoint address", RendezvousDecoders::address,
                        List.of(text("soft:10.0.0.1:7471/5f3c9a2b11d04e88"), text("verbs:[::1]:7471"))));
    }

    /// Bytes of a text.
    public static byte[] text(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    /// Reads a file.
    public interface FileReading {
        /// Reads it.
        void read(Path file);
    }

    /// Has `reading` read a file of these bytes, and refuse it if it likes by naming it.
    public static void file(byte[] bytes, FileReading reading) throws IOException {
        Path directory = Files.isDirectory(Path.of("/dev/shm")) ? Path.of("/dev/shm") : Path.of(System.getProperty("java.io.tmpdir"));
        Path file = directory.resolve("leasehold-fuzz-" + ProcessHandle.current().pid());
        Files.write(file, bytes);
        try {
            reading.read(file);
        } catch (IllegalArgumentException | UncheckedIOException e) {
            promise(String.valueOf(e.getMessage()).contains(file.toString()), "a refusal names the file, and this does not: " + e);
        } finally {
            Files.delete(file);
        }
    }

    private static void barrier(byte[] bytes) {
        BarrierRecord record;
        try {
            record = BarrierRecord.decode(bytes);
        } catch (IllegalArgumentException e) {
            return;
        }
        promise(BarrierRecord.decode(record.encode()).equals(record), "a barrier comes back as it was");
    }

    private static void address(byte[] bytes) {
        EndpointAddress address;
        try {
            address = EndpointAddress.parse(new String(bytes, StandardCharsets.UTF_8));
        } catch (IllegalArgumentException e) {
            return;
        }
        promise(EndpointAddress.parse(address.toString()).equals(address), "an address comes back as it was");
    }
}
