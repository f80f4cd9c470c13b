package io.leasehold.trials.disk;

import com.google.common.base.Splitter;
import com.google.common.io.MoreFiles;
import com.google.common.io.RecursiveDeleteOption;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;

/// The files of a [Disk], and the record of their syncs that `disk.c` keeps. Not thread-safe.
///
/// ```
/// files/                 what the process sees
/// before/                what it saw before the last power loss
/// record/pins/INODE      a link to each file that the record mentions, and the directories that were deleted
/// record/images/INODE    a file as of its last sync; without one it is empty
/// record/names/INODE     a directory's lines: `names/fINODE NAME/dINODE NAME/.` is a version, and `synced/POSITION/.` says that the
///                        version at that byte is durable; without one it is empty. A kill may leave a line without its end.
/// ```
public final class Medium {
    private static final String END = "/.";

    private final Path home;
    private final Path files;
    private final Path pins;
    private final Path images;
    private final Path names;

    private record Entry(boolean isDirectory, String inode, String name) {
        static Entry parse(String text) {
            int space = text.indexOf(' ');
            return new Entry(text.startsWith("d"), text.substring(1, space), text.substring(space + 1));
        }
    }

    Medium(Path home) throws IOException {
        this.home = home;
        files = Files.createDirectory(home.resolve("files"));
        pins = home.resolve("record/pins");
        images = home.resolve("record/images");
        names = home.resolve("record/names");
        syncAll();
    }

    /// The directory that lies on the disk. Names in it must be ASCII without line breaks.
    public Path files() {
        return files;
    }

    /// Makes the files durable as they are now, whoever has changed them. No process may be using the disk.
    public void syncAll() throws IOException {
        delete(home.resolve("record"));
        for (Path part : List.of(pins, images, names)) {
            Files.createDirectories(part);
        }
        for (Path path : walk()) {
            if (Files.isDirectory(path)) {
                noteNames(path);
                append(path, "synced/1");
            } else {
                Files.copy(path, images.resolve(inode(path)));
            }
        }
    }

    /// Leaves what was synced, and of the rest what `loss` chooses. No process may be using the disk.
    public void losePower(Loss loss) throws IOException {
        for (Path path : walk()) {
            if (Files.isDirectory(path)) {
                noteNames(path);
            }
        }
        String root = inode(files);
        delete(home.resolve("before"));
        Files.move(files, home.resolve("before"));
        restore(root, files, loss);
        syncAll();
    }

    private void restore(String directory, Path target, Loss loss) throws IOException {
        Files.createDirectory(target);
        for (Entry entry : loss.names(versions(directory))) {
            if (entry.isDirectory) {
                restore(entry.inode, target.resolve(entry.name), loss);
            } else {
                byte[] written = Files.readAllBytes(pins.resolve(entry.inode));
                Files.write(target.resolve(entry.name), loss.contents(readIfThere(images.resolve(entry.inode)), written));
            }
        }
    }

    /// Frees the space of deleted files that no power loss can bring back. A process may be using the disk.
    public void trim() throws IOException {
        // The pins come first, because no later version can mention a file that is deleted by now.
        Set<String> deleted = new HashSet<>();
        for (Path pin : MoreFiles.listFiles(pins)) {
            if (Files.isDirectory(pin) || Files.getAttribute(pin, "unix:nlink").equals(1)) {
                deleted.add(pin.getFileName().toString());
            }
        }
        for (Path directory : MoreFiles.listFiles(names)) {
            versions(directory.getFileName().toString()).forEach(version -> version.forEach(entry -> deleted.remove(entry.inode)));
        }
        for (String inode : deleted) {
            for (Path part : List.of(images, names, pins)) {
                Files.deleteIfExists(part.resolve(inode));
            }
        }
    }

    /// The different versions of a directory, from the durable one on.
    private List<List<Entry>> versions(String directory) throws IOException {
        NavigableMap<Integer, List<Entry>> versions = new TreeMap<>();
        versions.put(0, List.of());
        int durable = 0;
        int position = 0;
        for (String line : Splitter.on('\n').split(new String(readIfThere(names.resolve(directory)), StandardCharsets.ISO_8859_1))) {
            List<String> fields = Splitter.on('/').splitToList(line);
            if (line.endsWith(END) && fields.getFirst().equals("synced")) {
                durable = Math.max(durable, Integer.parseInt(fields.get(1)));
            } else if (line.endsWith(END)) {
                versions.put(position, fields.subList(1, fields.size() - 1).stream().sorted().map(Entry::parse).toList());
            }
            position += line.length() + 1;
        }
        return versions.tailMap(durable, true).values().stream().distinct().toList();
    }

    private void noteNames(Path directory) throws IOException {
        List<String> fields = new ArrayList<>(List.of("names"));
        for (Path path : MoreFiles.listFiles(directory)) {
            String inode = inode(path);
            if (!Files.isDirectory(path) && !Files.exists(pins.resolve(inode))) {
                Files.createLink(pins.resolve(inode), path);
            }
            fields.add((Files.isDirectory(path) ? "d" : "f") + inode + " " + path.getFileName());
        }
        append(directory, String.join("/", fields));
    }

    private void append(Path directory, String line) throws IOException {
        Files.writeString(names.resolve(inode(directory)), "\n" + line + END, StandardOpenOption.CREATE, StandardOpenOption.APPEND);
    }

    private static String inode(Path path) throws IOException {
        return Long.toUnsignedString((Long) Files.getAttribute(path, "unix:ino"));
    }

    private static byte[] readIfThere(Path file) throws IOException {
        return Files.exists(file) ? Files.readAllBytes(file) : new byte[0];
    }

    private List<Path> walk() throws IOException {
        try (Stream<Path> paths = Files.walk(files)) {
            return paths.toList();
        }
    }

    private static void delete(Path directory) throws IOException {
        if (Files.exists(directory)) {
            MoreFiles.deleteRecursively(directory, RecursiveDeleteOption.ALLOW_INSECURE);
        }
    }
}
