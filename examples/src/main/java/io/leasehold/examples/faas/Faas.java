package io.leasehold.examples.faas;

import io.leasehold.examples.cli.Arguments;
import io.leasehold.lease.LeaseException;
import io.leasehold.rdma.RdmaException;
import java.awt.Color;
import java.awt.GradientPaint;
import java.awt.Graphics2D;
import java.awt.image.BufferedImage;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import javax.imageio.ImageIO;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// A chain of functions makes a thumbnail of a picture: decode, thumbnail, encode. Each is a process of its own, and the picture
/// passes from one to the next through leased memory. Each has a lease to read its input and one to write its output, and can get
/// no other.
///
/// Where to look: [Function] is what runs in the processes, [Platform] what hands rights over, [HandedRights] the node's policy.
public final class Faas {
    private static final int DRAWN_WIDTH = 1_600;
    private static final int DRAWN_HEIGHT = 1_200;

    private Faas() {
    }

    @Command(name = "faas", description = "Makes a thumbnail in three processes, each with leases only on its own input and output.")
    private static final class Flags {
        @Option(names = "--snoop", description = "checks that a function with the second stage's rights is refused everything else")
        private boolean snoops;

        @Parameters(paramLabel = "[PICTURE [THUMBNAIL]]", hideParamSyntax = true,
                description = "a PNG, JPEG, GIF or BMP of up to 12 million pixels (default: a generated one), and the PNG file to write")
        private List<String> files = new ArrayList<>();
    }

    /// Runs it. Exits with 0 if the thumbnail is the one that a single process makes and nothing went through that should not, with 1
    /// if not or if something failed, with 2 if the command line is wrong.
    public static void main(String[] args) throws InterruptedException {
        // Nothing is shown on a screen.
        System.setProperty("java.awt.headless", "true");
        try {
            List<String> arguments = List.of(args);
            System.exit(switch (args.length > 0 ? args[0] : "") {
                case "--function" -> Function.run(arguments.subList(1, args.length));
                case "--snoop-function" -> Snoop.run(arguments.subList(1, args.length));
                default -> run(arguments);
            });
        } catch (IllegalArgumentException e) {
            System.err.println("faas: " + e.getMessage());
            if (args.length == 0 || !args[0].endsWith("function")) {
                System.err.println(Arguments.hint(new Flags()));
            }
            System.exit(2);
        } catch (IOException | UncheckedIOException | RdmaException | LeaseException | IllegalStateException e) {
            System.err.println("faas: " + e.getMessage());
            System.exit(1);
        }
    }

    private static int run(List<String> arguments) throws IOException, InterruptedException {
        Flags flags = new Flags();
        if (!Arguments.parse(flags, arguments, System.out)) {
            return 0;
        }
        List<String> files = flags.files;
        if (files.size() > 2) {
            throw new IllegalArgumentException("there are " + files.size() + " files; name one to read, and one to write");
        }
        byte[] picture = files.isEmpty() ? drawn() : contentOf(files.getFirst());
        try (Platform platform = Platform.start()) {
            byte[] thumbnail = platform.run(picture);
            boolean isSame = Arrays.equals(thumbnail, Stage.applyAll(picture));
            System.out.println("a thumbnail of " + thumbnail.length + " bytes, "
                    + (isSame ? "the same as one process makes alone" : "NOT the one that one process makes alone"));
            if (files.size() > 1) {
                Files.write(Path.of(files.get(1)), thumbnail);
            }
            boolean allRefused = !flags.snoops || platform.snoop(Stage.THUMBNAIL);
            return isSame && allRefused ? 0 : 1;
        }
    }

    private static byte[] contentOf(String file) throws IOException {
        try {
            Path path = Path.of(file);
            if (Files.isReadable(path) && !Files.isDirectory(path)) {
                return Files.readAllBytes(path);
            }
        } catch (InvalidPathException e) {
            // Then there is no such file either.
        }
        throw new IllegalArgumentException("cannot read the file " + file + "; check its path and permissions");
    }

    /// A picture with something to see in it.
    static byte[] drawn() throws IOException {
        BufferedImage picture = new BufferedImage(DRAWN_WIDTH, DRAWN_HEIGHT, BufferedImage.TYPE_INT_RGB);
        Graphics2D graphics = picture.createGraphics();
        graphics.setPaint(new GradientPaint(0, 0, Color.ORANGE, DRAWN_WIDTH, DRAWN_HEIGHT, Color.BLUE));
        graphics.fillRect(0, 0, DRAWN_WIDTH, DRAWN_HEIGHT);
        for (int i = 0; i < 12; i++) {
            graphics.setColor(Color.getHSBColor(i / 12f, 1, 1));
            graphics.fillOval(i * 120, i * 90, 300, 200);
        }
        graphics.dispose();
        ByteArrayOutputStream encoded = new ByteArrayOutputStream();
        ImageIO.write(picture, "png", encoded);
        return encoded.toByteArray();
    }
}
