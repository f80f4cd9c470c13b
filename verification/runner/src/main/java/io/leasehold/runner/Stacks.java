package io.leasehold.runner;

import io.leasehold.testsupport.Jvm;
import java.io.IOException;
import java.time.Duration;
import java.util.stream.Stream;

/// Shows where the JVMs of a test stand once its time has run out. Their processor times tell a hang from a starved process.
final class Stacks {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    private Stacks() {
    }

    /// Prints the threads of a JVM, and of those that it has started.
    static void print(ProcessHandle root, ProcessBuilder.Redirect to) throws IOException, InterruptedException {
        for (ProcessHandle jvm : Stream.concat(Stream.of(root), root.descendants()).filter(Stacks::isJvm).toList()) {
            Process jcmd = new ProcessBuilder(Jvm.tool("jcmd"), Long.toString(jvm.pid()), "Thread.print").redirectOutput(to).start();
            if (!jcmd.waitFor(TIMEOUT)) {
                jcmd.destroyForcibly();
            }
        }
    }

    /// The signal by which jcmd attaches would end another program.
    private static boolean isJvm(ProcessHandle process) {
        return process.info().command().filter(command -> command.endsWith("/java")).isPresent();
    }
}
