package io.leasehold.trials;

import io.leasehold.rdma.Link;
import io.leasehold.testkit.Stalls;
import io.leasehold.trials.driver.CallHistory;
import io.leasehold.trials.driver.CallState;
import io.leasehold.trials.driver.TrialProcess;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// A client that is there to be killed: does what its standard input says, notes on its standard output, and ends with its parent.
///
/// Arguments: link, number of the process, fault. Lines of input: `work NODE BOUT`, `hurry` and `rest`.
final class TrialClientMain {
    private static @Nullable Labour labour;

    private TrialClientMain() {
    }

    public static void main(String[] arguments) {
        TrialProcess.haltOnFailure();
        TrialProcess.muteWarnings();
        Link link = Link.valueOf(arguments[0]);
        Fault fault = Fault.valueOf(arguments[2]);
        Stalls stalls = new Stalls();
        Consumer<CallState> parent = state -> TrialProcess.tellParent(Diary.line(state, stalls.totalNanos()));
        TrialProcess.followParent(words -> {
            if (words.getFirst().equals("work")) {
                labour = new Labour(new CallHistory(System::nanoTime, parent), link, words.get(1), Integer.parseInt(words.get(2)), fault);
                labour.begin(Integer.parseInt(arguments[1]));
            } else if (labour != null && words.getFirst().equals("hurry")) {
                labour.hurry();
            } else if (labour != null) {
                labour.end();
                labour = null;
            }
        });
    }
}
