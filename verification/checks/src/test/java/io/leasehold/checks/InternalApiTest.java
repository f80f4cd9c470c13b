package io.leasehold.checks;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.rdma.internal.shared.InternalApi;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javassist.ClassPool;
import javassist.CtClass;
import javassist.CtMember;
import javassist.Modifier;
import javassist.NotFoundException;
import org.junit.jupiter.api.Test;

/// Checks that the Javadoc shows nothing that is public only for Leasehold's own modules.
final class InternalApiTest {
    private static final Pattern SHOWN = Pattern.compile("(?m)(?<!/// @hidden\\n)^ *@InternalApi\\s+.*");
    private static final Pattern OWN_TYPE = Pattern.compile("L(io/leasehold/[\\w/$]+)");

    private final ClassPool pool = new ClassPool(true);

    @Test
    void eachMarkedElementIsHidden() throws IOException {
        List<Path> sources = Project.files(Project.ROOT, ".java").stream()
                .filter(file -> file.toString().contains("/src/main/") && !file.endsWith("package-info.java")).toList();
        assertThat(sources).isNotEmpty().allSatisfy(file -> assertThat(Files.readString(file)).doesNotContainPattern(SHOWN));
        assertThat("/// Seals it.\n@InternalApi\npublic void seal() {").containsPattern(SHOWN);
    }

    /// The tag hides neither the types of a package nor nested ones.
    @Test
    void eachInternalTypeIsExcludedOrMarked() throws Exception {
        String excluded = Pattern.compile("<excludePackageNames>(.+)<").matcher(Files.readString(Project.ROOT.resolve("pom.xml"))).results()
                .findFirst().orElseThrow().group(1).replace(".", "\\.").replace("*", ".+").replace(':', '|');
        assertThat(publicTypes()).filteredOn(ApiComparison::isInternal).isNotEmpty()
                .filteredOn(type -> !type.getPackageName().matches(excluded) && !type.hasAnnotation(InternalApi.class))
                .map(CtClass::getName).isEmpty();
    }

    @Test
    void replicationHasNoApi() throws Exception {
        assertThat(publicTypes()).filteredOn(type -> type.getName().startsWith("io.leasehold.replication.")).isNotEmpty()
                .allMatch(ApiComparison::isInternal);
    }

    @Test
    void noUnmarkedSignatureNamesAnInternalType() throws Exception {
        // The packages below that of the tools are not exported.
        assertThat(publicTypes()).filteredOn(type -> !ApiComparison.isInternal(type) && !type.getPackageName().contains(".tools."))
                .isNotEmpty().flatMap(this::leaks).isEmpty();
        assertThat(leaks(pool.get("io.leasehold.structures.Backups"))).anyMatch(leak -> leak.contains("BackupClient"));
    }

    private List<String> leaks(CtClass type) {
        Stream<String> supertypes = Stream.concat(Stream.of(type.getClassFile2().getSuperclass()),
                Stream.of(type.getClassFile2().getInterfaces())).map(name -> "L" + name.replace('.', '/'));
        Stream<String> members = Stream.<CtMember>concat(Stream.of(type.getDeclaredBehaviors()), Stream.of(type.getDeclaredFields()))
                .filter(member -> isVisible(member.getModifiers()) && !member.hasAnnotation(InternalApi.class))
                .map(member -> member.getName() + " " + member.getSignature() + " " + member.getGenericSignature());
        return Stream.concat(supertypes, members).filter(signature -> OWN_TYPE.matcher(signature).results()
                        .anyMatch(named -> ApiComparison.isInternal(pool.getOrNull(named.group(1).replace('/', '.')))))
                .map(signature -> type.getName() + ": " + signature).toList();
    }

    private List<CtClass> publicTypes() throws IOException, NotFoundException {
        List<CtClass> types = new ArrayList<>();
        for (Path module : Release.modules(Project.ROOT)) {
            Path classes = module.resolve("target/classes");
            for (Path file : Project.files(classes, ".class")) {
                String name = classes.relativize(file).toString().replaceFirst("\\.class$", "").replace('/', '.');
                if (!name.endsWith("-info") && isVisible(pool.get(name))) {
                    types.add(pool.get(name));
                }
            }
        }
        return types;
    }

    private static boolean isVisible(CtClass type) throws NotFoundException {
        return isVisible(type.getModifiers()) && (type.getDeclaringClass() == null || isVisible(type.getDeclaringClass()));
    }

    private static boolean isVisible(int modifiers) {
        return Modifier.isPublic(modifiers) || Modifier.isProtected(modifiers);
    }
}
