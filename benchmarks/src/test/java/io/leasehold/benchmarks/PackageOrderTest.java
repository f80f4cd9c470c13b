package io.leasehold.benchmarks;

import static com.tngtech.archunit.base.DescribedPredicate.alwaysTrue;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.belongToAnyOf;
import static com.tngtech.archunit.library.Architectures.layeredArchitecture;

import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import org.junit.jupiter.api.Test;

final class PackageOrderTest {
    private static final String ROOT = "io.leasehold.benchmarks";

    /// Every class is in a layer, and each layer uses only earlier ones, so the layers form no cycle.
    @Test
    void packagesDependDownwardsOnly() {
        layeredArchitecture().consideringOnlyDependenciesInLayers().ensureAllClassesAreContainedInArchitecture()
                .layer("report").definedBy(ROOT + ".report")
                .layer("process").definedBy(ROOT + ".process")
                .layer("workload").definedBy(ROOT + ".workload")
                .layer("subject").definedBy(ROOT + ".subject")
                .layer("worker").definedBy(ROOT + ".worker")
                .layer("command").definedBy(ROOT + ".command")
                .layer("entry points").definedBy(ROOT)
                .whereLayer("report").mayNotAccessAnyLayer()
                .whereLayer("process").mayNotAccessAnyLayer()
                .whereLayer("workload").mayNotAccessAnyLayer()
                .whereLayer("subject").mayOnlyAccessLayers("process", "workload")
                .whereLayer("worker").mayOnlyAccessLayers("report", "process", "workload", "subject")
                .whereLayer("command").mayOnlyAccessLayers("report", "process", "workload", "subject", "worker")
                // These two were released as public classes, so they cannot move down to their users.
                .ignoreDependency(alwaysTrue(), belongToAnyOf(LeaseWork.class, QuietLogging.class))
                .check(new ClassFileImporter().withImportOption(new ImportOption.DoNotIncludeTests())
                        .withImportOption(location -> !location.contains("/jmh_generated/")).importPackages(ROOT));
    }
}
