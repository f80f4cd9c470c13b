package io.leasehold.trials.replicated;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.structures.ObjectType;
import io.leasehold.testsupport.Jvm;
import java.io.File;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class AotCacheTest {
    @Test
    void aNodeFindsTheServicesOfEachDirectory(@TempDir Path root) throws IOException {
        String services = "META-INF/services/" + ObjectType.class.getName();
        for (String module : List.of("a", "b")) {
            Path file = root.resolve(module).resolve(services);
            Files.createDirectories(file.getParent());
            Files.writeString(file, module);
        }

        List<String> command = new AotCache(root, root.resolve("a") + File.pathSeparator + root.resolve("b"))
                .applyTo(Jvm.of(DurableNodeMain.class)).command();

        List<URL> jars = new ArrayList<>();
        for (String jar : command.get(command.indexOf("-cp") + 1).split(File.pathSeparator, -1)) {
            jars.add(Path.of(jar).toUri().toURL());
        }
        try (URLClassLoader loader = new URLClassLoader(jars.toArray(URL[]::new), null)) {
            assertThat(loader.resources(services)).hasSize(2);
        }
    }
}
