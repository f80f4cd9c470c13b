package io.leasehold.trials.replicated;

import com.google.common.collect.Lists;
import com.google.common.io.MoreFiles;
import com.google.common.io.Resources;
import io.leasehold.testkit.simulation.PlantedFault;
import io.leasehold.testkit.simulation.PlantedFault.Change;
import io.leasehold.testsupport.Jvm;
import java.io.File;
import java.io.IOException;
import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassTransform;
import java.lang.reflect.Method;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import org.junit.platform.commons.support.ReflectionSupport;

/// What durable nodes do wrong on purpose, to show that the trials notice.
public enum Mutant {
    /// Nothing.
    NONE,
    /// A new leader writes while an authority of the last one may still hold.
    NO_WAIT,
    /// A command that a client sends again runs again.
    NO_DEDUPLICATION,
    /// A follower acknowledges an append that the leader repeats, although the sync of the first is not over.
    NO_COMPOSED_APPENDS,
    /// Ratis does not sync its log.
    NO_LOG_SYNC,
    /// Nobody syncs the directory of the log and the vote before a response.
    NO_DIRECTORY_SYNC,
    /// A leader takes a lock from its holder without waiting for the end of the term.
    NO_LOCK_TERM,
    /// All holders of a lock get the same token.
    NO_NEW_TOKEN;

    private static final String MODULE = "io.leasehold.replication.";

    /// The class path of such a node, which begins with a directory for the faulty class. A class loader of its own would not do, because
    /// Ratis loads the node's transport by name from its own.
    String classPath(Path root) throws IOException {
        Path directory = root.resolve("mutant");
        return switch (this) {
            case NONE -> Jvm.CLASS_PATH;
            case NO_WAIT -> plant(PlantedFault.in(MODULE + "raft.LeaderLease.pass", "hasWaited", Change.SKIPPED_AS_TRUE), directory);
            case NO_DEDUPLICATION -> plant(PlantedFault.in(MODULE + "state.GroupStateMachine.run", "instead", Change.SKIPPED), directory);
            case NO_COMPOSED_APPENDS -> plant(PlantedFault.in(MODULE + "raft.RaftRpcHandler.append", "isDone", Change.SKIPPED_AS_TRUE),
                    directory, PlantedFault.in(MODULE + "raft.RaftRpcHandler.confirm", "verify", Change.SKIPPED));
            case NO_LOCK_TERM -> plant(PlantedFault.in(MODULE + "raft.LockExpiry.due", "waitNanos", Change.SKIPPED), directory);
            case NO_NEW_TOKEN -> plant(PlantedFault.in(MODULE + "state.LockTable.nextToken", "max", Change.SKIPPED_AS_TRUE), directory);
            case NO_LOG_SYNC -> plant(PlantedFault.in("org.apache.ratis.server.raftlog.segmented.BufferedWriteChannel.flush", "force",
                    Change.SKIPPED), directory);
            case NO_DIRECTORY_SYNC -> plant(PlantedFault.in(MODULE + "disk.Watermark.syncNames", "sync", Change.SKIPPED), directory);
        };
    }

    /// @param others further faults of the same class, where a second safeguard would catch the first fault
    private static String plant(PlantedFault fault, Path directory, PlantedFault... others) throws IOException {
        String resource = fault.type().replace('.', '/') + ".class";
        // The testkit is published, and keeps this method to itself.
        Method transform = ReflectionSupport.findMethod(PlantedFault.class, "transform").orElseThrow();
        ClassFile classFile = ClassFile.of(ClassFile.DebugElementsOption.DROP_DEBUG);
        byte[] faulty = Resources.toByteArray(Resources.getResource(resource));
        for (PlantedFault each : Lists.asList(fault, others)) {
            faulty = classFile.transformClass(classFile.parse(faulty),
                    (ClassTransform) Objects.requireNonNull(ReflectionSupport.invokeMethod(transform, each)));
        }
        MoreFiles.createParentDirectories(directory.resolve(resource));
        Files.write(directory.resolve(resource), faulty);
        return directory + File.pathSeparator + Jvm.CLASS_PATH;
    }
}
