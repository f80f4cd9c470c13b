package io.leasehold.attack;

import io.leasehold.testsupport.Jvm;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/// The program `bin/leasehold fuzz`: tries every decoder on inputs that coverage guides, in a JVM of its own.
@Command(name = "bin/leasehold fuzz", sortOptions = false, mixinStandardHelpOptions = true,
        description = "Tries every decoder (frames, hellos, control messages, blocks, files, texts) on inputs that nobody should send.",
        exitCodeListHeading = "Exit status:%n",
        exitCodeList = {"0:no decoder broke a promise", "1:one did, and the report says which", "2:the command line is wrong"})
public final class FuzzMain implements Callable<Integer> {
    /// As the number of inputs, lets only `--seconds` end the run.
    static final int UNLIMITED = -1;
    /// As `#12345 NEW cov: 678 ...`.
    private static final Pattern PROGRESS = Pattern.compile("#(\\d+)\\s+\\w+\\s+cov: (\\d+).*");
    private static final String FOUND = "== Java Exception:";
    private static final int INPUT_BYTES_MAX = 4096;
    private static final int HANG_SECONDS = 120;
    private static final int SHOWN_EVERY = 50;

    @Option(names = "--seconds", defaultValue = "60", description = "how long to try (${DEFAULT-VALUE})")
    private int seconds;

    @Option(names = "--seed", defaultValue = "0", description = "what chance begins with; 0 for another each time")
    private int seed;

    @Option(names = "--only", paramLabel = "TEXT", description = "try only the decoders whose names have this text, such as dump or codec")
    private String only = "";

    @Option(names = "--input", paramLabel = "HEX", description = "try this one input, as a report shows it, and nothing else")
    private String input = "";

    private final PrintStream out;
    private final int inputsMax;

    FuzzMain(PrintStream out, int inputsMax) {
        this.out = out;
        this.inputsMax = inputsMax;
    }

    /// Runs it.
    public static void main(String[] arguments) {
        System.exit(new CommandLine(new FuzzMain(System.out, UNLIMITED)).execute(arguments));
    }

    @Override
    public Integer call() throws Exception {
        if (!input.isEmpty()) {
            byte[] bytes = HexFormat.of().parseHex(input);
            out.println("trying " + Decoders.of(bytes).name());
            Decoders.fuzzerTestOneInput(bytes);
            out.println("it keeps its promises");
            return 0;
        }
        if (Decoders.seeds(only).isEmpty()) {
            out.println("no decoder has '" + only + "' in its name; there are " + Decoders.all());
            return CommandLine.ExitCode.USAGE;
        }
        Path directory = Files.createTempDirectory("leasehold-fuzz");
        try {
            return fuzz(directory);
        } finally {
            delete(directory);
        }
    }

    private int fuzz(Path directory) throws IOException, InterruptedException {
        Path corpus = Files.createDirectory(directory.resolve("corpus"));
        int count = 0;
        for (byte[] one : Decoders.seeds(only)) {
            Files.write(corpus.resolve("seed-" + count++), one);
        }
        long decoders = Decoders.all().stream().filter(decoder -> decoder.name().contains(only)).count();
        out.println("fuzzing " + decoders + " decoders from " + count + " seeds for " + seconds + " s");
        Process fuzzer = new ProcessBuilder(command(directory, corpus)).directory(directory.toFile()).redirectErrorStream(true).start();
        fuzzer.getOutputStream().close();
        try (BufferedReader lines = fuzzer.inputReader(StandardCharsets.UTF_8)) {
            return report(lines, fuzzer, directory);
        } finally {
            fuzzer.destroyForcibly();
        }
    }

    private List<String> command(Path directory, Path corpus) {
        Jvm jvm = Jvm.of("com.code_intelligence.jazzer.Jazzer").options("-Xmx1g", "--sun-misc-unsafe-memory-access=allow",
                "-D" + Decoders.ONLY_PROPERTY + "=" + only);
        // Its checks for injections are of no use here, and its own mutations of inputs know no binary formats.
        return jvm.arguments("--target_class=" + Decoders.class.getName(),
                "--instrumentation_includes=io.leasehold.**", "--custom_hook_includes=io.leasehold.**", "--reproducer_path=" + directory,
                "-artifact_prefix=" + directory + "/", "-max_total_time=" + seconds, "-timeout=" + HANG_SECONDS, "-seed=" + seed,
                "-max_len=" + INPUT_BYTES_MAX, "-runs=" + inputsMax, "-rss_limit_mb=4096", corpus.toString()).command();
    }

    private int report(BufferedReader lines, Process fuzzer, Path directory) throws IOException, InterruptedException {
        List<String> said = new ArrayList<>();
        String tried = "0";
        String reached = "0";
        int progress = 0;
        boolean found = false;
        for (String line = lines.readLine(); line != null; line = lines.readLine()) {
            Matcher matcher = PROGRESS.matcher(line);
            if (matcher.matches()) {
                tried = matcher.group(1);
                reached = matcher.group(2);
                if (++progress % SHOWN_EVERY == 0) {
                    out.println("  " + tried + " inputs, " + reached + " places in the code reached");
                }
            } else {
                found |= line.startsWith(FOUND);
                said.add(line);
            }
        }
        int status = fuzzer.waitFor();
        if (status == 0 && !found) {
            out.println(tried + " inputs, " + reached + " places in the code reached, 0 broken promises");
            return 0;
        }
        out.println("a decoder broke a promise, or the fuzzer ended with status " + status + ":");
        said.stream().skip(Math.max(0, said.size() - 40)).forEach(out::println);
        try (Stream<Path> files = Files.list(directory)) {
            for (Path file : files.filter(one -> one.getFileName().toString().matches("(crash|timeout|oom)-.*")).toList()) {
                byte[] bytes = Files.readAllBytes(file);
                out.println(Decoders.of(bytes).name() + "; try it again with --input " + HexFormat.of().formatHex(bytes));
            }
        }
        return 1;
    }

    private static void delete(Path directory) throws IOException {
        try (Stream<Path> files = Files.walk(directory)) {
            for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                Files.delete(file);
            }
        }
    }
}
