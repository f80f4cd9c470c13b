package io.leasehold;

import static io.leasehold.testkit.simulation.PlantedFault.Change.SKIPPED;
import static io.leasehold.testkit.simulation.PlantedFault.Change.SKIPPED_AS_TRUE;

import io.leasehold.structures.CalledReadsTest;
import io.leasehold.structures.ForgedPointersTest;
import io.leasehold.structures.MappedProtectionTest;
import io.leasehold.structures.MappedReadsTest;
import io.leasehold.structures.ReadPathTest;
import io.leasehold.structures.ResidentEngineTest;
import io.leasehold.testkit.simulation.FaultyPackage;
import io.leasehold.testkit.simulation.PlantedFault;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/// The tests of the resident engine's protection fail without the checks that they are about.
@Timeout(300)
@Tag("long")
final class ResidentFaultsTest {
    private static final String NODE = "io.leasehold.lease.internal.node.";

    private static void assertDetects(PlantedFault fault, Class<?> test, String method, String expected) {
        FaultyPackage.assertDetects(ResidentFaultsTest.class, List.of(fault), test, method, expected);
    }

    @Test
    void anUncheckedPointerIsNoticed() {
        assertDetects(PlantedFault.in(NODE + "memory.ChunkTable.indexOf", "covers", SKIPPED_AS_TRUE), ForgedPointersTest.class,
                "p15_aCallStaysInItsHeap", "not to contain.*secret");
    }

    @Test
    void anIgnoredPolicyIsNoticed() {
        assertDetects(PlantedFault.in(NODE + "call.EngineAuthoriser.reviewWriting", "mayCallUpdates", SKIPPED_AS_TRUE),
                ResidentEngineTest.class, "theEngineFollowsAChangedPolicy", "a write without the right");
    }

    @Test
    void aCallAfterItsSessionIsNoticed() {
        assertDetects(PlantedFault.in(NODE + "call.EngineAuthoriser.end", "forEach", SKIPPED), ResidentEngineTest.class,
                "theEngineDoesNothingAfterTheSession", "Expecting code to raise");
    }

    @Test
    void aBlockThatIsReusedUnderALeaseIsNoticed() {
        assertDetects(PlantedFault.in(NODE + "memory.ResidentBlocks.source", "isLeased", SKIPPED), ResidentEngineTest.class,
                "aBlockIsReusedAtOnceOnlyWithoutALease", "under a lease");
    }

    @Test
    void aReaderThatOverlooksAReusedBlockIsNoticed() {
        assertDetects(PlantedFault.in(NODE + "memory.LockFreeMemory.read", "hasKeptBlock", SKIPPED_AS_TRUE), CalledReadsTest.class,
                "aReadNeverSeesABlockThatAWriteHasReused", "was read as");
    }

    /// The node's own trial of its seals has to fail too, or it would hand out no file.
    @Test
    void aFileWithoutSealsIsNoticed() {
        List<PlantedFault> faults = List.of(PlantedFault.in("io.leasehold.rdma.internal.pages.SealedPages.create", "seal", SKIPPED),
                PlantedFault.in(NODE + "view.ViewDesk.trySeals", "isEmpty", SKIPPED_AS_TRUE));
        FaultyPackage.assertDetects(ResidentFaultsTest.class, faults, MappedProtectionTest.class, "p16_aReaderCanWriteNothing",
                "files open to WRITE");
    }

    @Test
    void aFreedChunkThatStaysInItsFileIsNoticed() {
        assertDetects(PlantedFault.in(NODE + "view.PageMover.freed", "replace", SKIPPED), MappedProtectionTest.class,
                "p17_aReaderSeesNothingOutsideItsStructure", "finds the secret|expected: .true");
    }

    @Test
    void aHeapThatStaysInTheFilesOfAFormerReaderIsNoticed() {
        assertDetects(PlantedFault.in(NODE + "view.ViewDesk.end", "hide", SKIPPED), MappedProtectionTest.class,
                "p18_aReaderSeesNothingNewOnceItsRightHasBeenWithdrawnForTheLongestTerm", "stopped changing");
    }

    @Test
    void aMoveBesideAOneSidedWriteIsNoticed() {
        assertDetects(PlantedFault.in("io.leasehold.rdma.internal.soft.KeyTable.pauseWriting", "pauseIfWriting", SKIPPED),
                ReadPathTest.class, "noOneSidedWriteIsLostWhileItsChunkMoves", "sum of the additions");
    }

    @Test
    void aMappedReaderThatOverlooksAReusedBlockIsNoticed() {
        assertDetects(PlantedFault.in("io.leasehold.structures.internal.format.map.ViewLookup.search", "hasKeptBlock", SKIPPED_AS_TRUE),
                MappedReadsTest.class, "aReadNeverSeesABlockThatAWriteHasReused", "was read as");
    }
}
