package io.leasehold.examples.s3;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.io.Closer;
import com.google.common.io.MoreFiles;
import com.google.common.io.RecursiveDeleteOption;
import io.leasehold.rig.TestCluster;
import io.leasehold.structures.Leasehold;
import io.leasehold.structures.Members;
import java.io.IOException;
import java.io.InputStream;
import java.net.Proxy;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Unmodified `s3cmd`, `rclone` and `aws` against servers in processes of their own, each with a heap of 128 MiB.
@Tag("long")
@Timeout(900)
final class S3ClientsTest {
    private static final List<String> PROGRAMS = List.of("s3cmd", "rclone", "aws");
    private static final int FILES = 2500;
    private static final long LARGE_BYTES = 500L << 20;

    @TempDir
    Path directory;

    @AutoClose
    private final Closer processes = Closer.create();

    /// The node holds the tree only once, so each client also needs the memory that the previous one has freed.
    @Test
    void eachClientRoundTripsTheTreeThroughTwoServers() throws Exception {
        Tree tree = Tree.create(directory.resolve("tree"), FILES, LARGE_BYTES);
        assertThat(tree.checksums()).hasSize(FILES).containsKeys("empty", "large é+&.bin");
        String node = processes.register(TestCluster.inMemory(1).memory(900 << 20).inProcesses().startAll()).list();
        ServerProcess first = ServerProcess.start(processes, "--node", node);
        ServerProcess second = ServerProcess.start(processes, "--node", node);
        for (String program : PROGRAMS) {
            upload(tool(program, first), tree);
            assertDownloads(tool(program, second), tree);
            Tool.Result refused = new Tool(program, directory, second.port(), "another secret").attempt(removal(program));
            assertThat(refused.status()).isNotZero();
            assertThat(refused.output()).contains("SignatureDoesNotMatch");
            tool(program, second).run(removal(program));
            assertThat(new RawClient(first.port()).send("GET /").all("Bucket")).isEmpty();
        }
    }

    @Test
    void theEmbeddedNodeHoldsTheTreeUnderParallelUploads() throws Exception {
        Tree tree = Tree.create(directory.resolve("tree"), FILES, LARGE_BYTES);
        ServerProcess server = ServerProcess.start(processes);
        tool("rclone", server).run("copy", "--retries=1", "--low-level-retries=1", "--transfers=16", "--s3-upload-concurrency=48",
                tree.root(), "store:tree");
        assertDownloads(tool("rclone", ServerProcess.start(processes, "--node", server.node())), tree);
        server.child().process().getOutputStream().close();
        assertThat(server.child().process().waitFor()).isZero();
    }

    @Test
    void aReplicatedStoreSurvivesANodeAndItsServer() throws Exception {
        Tree tree = Tree.create(directory.resolve("tree"), 160, 17 << 20);
        TestCluster nodes = processes.register(TestCluster.durable(directory, 3).memory(128 << 20).inProcesses().startAll());
        nodes.awaitFormed();
        String members = nodes.list();
        try (Leasehold client = nodes.connect()) {
            ServerProcess first = ServerProcess.start(processes, "--node", members, "--replicas", "3");
            upload(tool("aws", first), tree);
            first.child().kill();
            int leader = client.members().list().stream().flatMap(member -> member.replicas().stream()).filter(one -> one.group() > 0)
                    .mapToInt(Members.Replica::leader).filter(node -> node >= 0).findFirst().orElseThrow();
            nodes.kill(leader);
        }
        ServerProcess second = ServerProcess.start(processes, "--node", members);
        assertDownloads(tool("rclone", second), tree);
        tool("s3cmd", second).run(removal("s3cmd"));
        assertThat(new RawClient(second.port()).send("GET /").all("Bucket")).isEmpty();
    }

    @Test
    void clientsCopyInspectAndPresign() throws Exception {
        Path file = Tree.create(directory.resolve("tree"), 2, 17 << 20).root().resolve("empty");
        Files.write(file, new byte[17 << 20]);
        ServerProcess server = ServerProcess.start(processes, "--memory", "256m");
        Tool aws = tool("aws", server);
        Tool s3cmd = tool("s3cmd", server);
        Tool rclone = tool("rclone", server);
        s3cmd.run("mb", "s3://misc");
        aws.run("s3", "cp", file, "s3://misc/a+b c", "--metadata", "colour=dark  red");
        aws.run("s3", "cp", "s3://misc/a+b c", "s3://misc/by aws");
        s3cmd.run("cp", "s3://misc/by aws", "s3://misc/by+s3cmd");
        rclone.run("moveto", "store:misc/by+s3cmd", "store:misc/by&rclone");
        // Version 1 of the AWS CLI may not pass the metadata on when it copies in parts.
        String described = aws.run("--version").contains("aws-cli/1.") ? "a+b c" : "by aws";
        assertThat(aws.run("s3api", "head-object", "--bucket", "misc", "--key", described)).contains("\"colour\": \"dark  red\"");
        assertThat(aws.run("s3api", "head-object", "--bucket", "misc", "--key", "by aws")).contains("-3\\\"");
        assertThat(s3cmd.run("info", "s3://misc/by&rclone")).contains("File size: " + Files.size(file));
        try (InputStream in = URI.create(aws.run("s3", "presign", "s3://misc/by&rclone").strip()).toURL().openConnection(Proxy.NO_PROXY)
                .getInputStream()) {
            assertThat(in.readAllBytes()).isEqualTo(Files.readAllBytes(file));
        }
        assertThat(aws.run("s3api", "put-object", "--bucket", "misc", "--key", "ctl\u0001", "--body", file,
                "--checksum-algorithm", "CRC32")).contains("ChecksumCRC32");
        assertThat(aws.run("s3api", "list-objects", "--bucket", "misc", "--page-size", "1", "--query", "Contents[].Key"))
                .isEqualToIgnoringWhitespace("[\"a+b c\", \"by aws\", \"by&rclone\", \"ctl\\u0001\"]");
        assertThat(rclone.run("lsf", "--s3-list-url-encode=true", "store:misc").lines()).hasSize(4);
        String upload = new RawClient(server.port()).send("POST /misc/open?uploads").one("UploadId");
        assertThat(s3cmd.run("multipart", "s3://misc")).contains(upload);
        s3cmd.run("abortmp", "s3://misc/open", upload);
        assertThat(aws.run("s3api", "list-multipart-uploads", "--bucket", "misc")).doesNotContain(upload);
    }

    private Tool tool(String program, ServerProcess server) {
        return new Tool(program, directory, server.port());
    }

    private static void upload(Tool tool, Tree tree) throws IOException, InterruptedException {
        switch (tool.program()) {
            case "s3cmd" -> tool.run("mb", "s3://tree");
            case "aws" -> tool.run("s3", "mb", "s3://tree");
            default -> tool.run("mkdir", "store:tree");
        }
        copy(tool, tree.root() + "/", remote(tool));
    }

    private void assertDownloads(Tool tool, Tree tree) throws IOException, InterruptedException {
        Path target = Files.createDirectory(directory.resolve("download"));
        copy(tool, remote(tool), target + "/");
        assertThat(Tree.read(target).checksums()).as("what %s has downloaded", tool.program()).isEqualTo(tree.checksums());
        MoreFiles.deleteRecursively(target, RecursiveDeleteOption.ALLOW_INSECURE);
    }

    private static void copy(Tool tool, String from, String to) throws IOException, InterruptedException {
        String output = switch (tool.program()) {
            case "s3cmd" -> tool.run("sync", from, to);
            case "aws" -> tool.run("s3", "sync", "--only-show-errors", from, to);
            default -> tool.run("copy", "--retries=1", "--low-level-retries=1", from, to);
        };
        assertThat(output.lines()).noneMatch(line -> line.contains("ERROR") || line.contains("Retrying") || line.contains("MD5"));
    }

    private static String remote(Tool tool) {
        return tool.program().equals("rclone") ? "store:tree" : "s3://tree/";
    }

    private static Object[] removal(String program) {
        return switch (program) {
            case "s3cmd" -> new Object[] {"rb", "--recursive", "--force", "s3://tree"};
            case "aws" -> new Object[] {"s3", "rb", "--force", "s3://tree"};
            default -> new Object[] {"purge", "--retries=1", "store:tree"};
        };
    }
}
