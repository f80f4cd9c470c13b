package io.leasehold.checks;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Iterables;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import java.lang.module.ModuleDescriptor;
import java.lang.module.ModuleFinder;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// `replication` is an automatic module, so the compiler does not check what it may use. Javadoc and a program on the module path do.
final class ModuleExportsTest {
    private static final String REPLICATION = "io.leasehold.replication";

    @ParameterizedTest
    @ValueSource(strings = {"rdma-core", "lease", "structures"})
    void replicationUsesOnlyWhatIsExportedToIt(String module) {
        ModuleDescriptor library = Iterables.getOnlyElement(ModuleFinder.of(Project.ROOT.resolve(module + "/target/classes")).findAll())
                .descriptor();
        Set<String> used = new ClassFileImporter().importPath(Project.ROOT.resolve("replication/target/classes")).stream()
                .flatMap(type -> type.getDirectDependenciesFromSelf().stream()).map(use -> use.getTargetClass().getPackageName())
                .filter(library.packages()::contains).collect(Collectors.toSet());

        assertThat(used).isNotEmpty().isSubsetOf(library.exports().stream()
                .filter(export -> !export.isQualified() || export.targets().contains(REPLICATION)).map(ModuleDescriptor.Exports::source)
                .toList());
    }
}
