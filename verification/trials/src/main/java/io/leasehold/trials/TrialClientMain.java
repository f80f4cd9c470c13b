package io.leasehold.trials;

import io.leasehold.rdma.Link;
import io.leasehold.testkit.Stalls;
import java.io.BufferedReader;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.jspecify.annotations.Nullable;

/// A client that is there to be killed: does what its standard input says, notes on its standard output, and ends with its parent.
///
/// Arguments: link, first value, fault. Lines of input: `work NODE BOUT`, `hurry` and `rest`.
final class TrialClientMain {
    private static final int TROUBLE = 3;
    /// What the library warns of, sessions that ended and what they held, is what happens here all the time.
    private static final Logger WARNINGS = Logger.getLogger("io.leasehold");

    private TrialClientMain() {
    }

    public static void main(String[] arguments) throws IOException, InterruptedException {
        Thread.setDefaultUncaughtExceptionHandler((_, failure) -> {
            failure.printStackTrace();
            Runtime.getRuntime().halt(TROUBLE);
        });
        WARNINGS.setLevel(Level.SEVERE);
        Link link = Link.valueOf(arguments[0]);
        long firstValue = Long.parseLong(arguments[1]);
        Fault fault = Fault.valueOf(arguments[2]);
        Notebook notebook = new Notebook(new FileOutputStream(FileDescriptor.out), new Stalls());
        @Nullable Labour labour = null;
        BufferedReader in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        for (String line = in.readLine(); line != null; line = in.readLine()) {
            String[] words = line.split(" ");
            if (words[0].equals("work")) {
                int bout = Integer.parseInt(words[2]);
                // Each bout has queues of its own, in which no value is enqueued twice.
                labour = new Labour(notebook, link, words[1], bout, firstValue, fault);
                labour.begin();
            } else if (labour != null && words[0].equals("hurry")) {
                labour.hurry();
            } else if (labour != null) {
                labour.end();
                labour = null;
            }
        }
        Runtime.getRuntime().halt(0);
    }
}
