package io.leasehold.benchmarks.command;

import io.leasehold.benchmarks.subject.NodeServer;
import io.leasehold.benchmarks.worker.RunApplication;
import io.leasehold.benchmarks.worker.RunApplication.Application;
import io.leasehold.benchmarks.worker.RunApplication.Path;
import io.leasehold.benchmarks.worker.Worker;
import io.leasehold.rdma.Link;
import io.leasehold.structures.Protection;
import io.leasehold.testsupport.rounds.Cell;
import io.leasehold.testsupport.rounds.Trial;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/// The serverless applications and the queries under each protection, each with a client process of its own.
final class ApplicationTrials {
    static final String ON_WINDOWS = "on windows";
    static final String ONE_BY_ONE = "on windows one by one";
    private static final long NODE_MEGABYTES = 128;

    private record Subject(String name, NodeServer node, Path path) {
    }

    private ApplicationTrials() {
    }

    static Cell cell(Application application) {
        return Cell.of("application", "serverless", application.name().toLowerCase(Locale.ROOT));
    }

    /// @param baseline the name of the subject without protection
    static List<Trial> of(RunOptions.Setup setup, String baseline, Link link) throws Exception {
        NodeServer windows = setup.resources().add(NodeServer.startForBlocks(setup.servers(), NODE_MEGABYTES));
        NodeServer regions = setup.resources().add(NodeServer.startWithRegions(setup.servers(), NODE_MEGABYTES));
        List<Trial> trials = new ArrayList<>();
        for (Subject subject : List.of(new Subject(baseline, windows, Path.UNPROTECTED), new Subject(ON_WINDOWS, windows, Path.LEASED),
                new Subject(ONE_BY_ONE, windows, Path.LEASED_ONE_BY_ONE),
                new Subject("on regions", regions, Path.LEASED), new Subject("by calls", windows, Path.BY_CALLS))) {
            Worker worker = setup.worker("functions-" + subject.name().replace(' ', '-'),
                    subject.node().connector(link, Protection.STRUCTURE, 0));
            for (Application application : Application.values()) {
                trials.add(new Trial(subject.name(), cell(application),
                        (nanos, sink) -> worker.perform(new RunApplication(application, subject.path(), nanos)).report(true, sink)));
            }
        }
        return trials;
    }
}
