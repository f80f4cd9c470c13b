package io.leasehold.testsupport.internal;

import com.sun.management.ThreadMXBean;
import com.sun.tools.attach.AttachNotSupportedException;
import com.sun.tools.attach.VirtualMachine;
import io.leasehold.testsupport.LockStep;
import java.io.Closeable;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.management.JMException;
import javax.management.MBeanServerConnection;
import javax.management.ObjectName;
import javax.management.remote.JMXConnector;
import javax.management.remote.JMXConnectorFactory;
import javax.management.remote.JMXServiceURL;
import jdk.jfr.consumer.RecordedEvent;
import jdk.jfr.consumer.RecordingFile;
import jdk.management.jfr.FlightRecorderMXBean;

/// Counts from outside what some child JVMs do together during a step, whatever program they run. It needs Linux. Not thread-safe.
public final class ProcessMeter implements Closeable {
    /// Each JVM needs this option, or its agent would name another address of the host.
    public static final String OPTION = "-Djava.rmi.server.hostname=127.0.0.1";

    /// The kind of the JVM's own threads, such as the collector's, and of those that have ended before they were named.
    public static final String UNNAMED = "JVM";

    private static final Pattern WAITS = Pattern.compile("(?m)^voluntary_ctxt_switches:\\s*(\\d+)");
    private static final Pattern JAVA_THREAD = Pattern.compile("(?m)^\"(.*)\" #\\d+ \\[(\\d+)]");
    /// What tells threads of one kind apart: numbers, and the member, group and follower with which Ratis begins a name.
    private static final Pattern PARTICULARS = Pattern.compile("^n\\d+-\\d+(@group-\\w+)?(->n\\d+-\\d+)?-|[-#(]*\\d[\\d.)]*");
    private static final Map<String, String> EVENTS = Map.of("jdk.FileForce#enabled", "true", "jdk.FileForce#threshold", "0 ns",
            "jdk.FileForce#stackTrace", "false", "jdk.SocketRead#enabled", "true", "jdk.SocketRead#threshold", "0 ns",
            "jdk.SocketRead#stackTrace", "false", "jdk.SocketRead#throttle", "off");

    private final List<Watched> jvms = new ArrayList<>();

    /// What the JVMs have spent on a step.
    ///
    /// @param seconds for how long the meter has counted
    /// @param allocatedBytes on the Java heap
    /// @param waits how often the threads of each kind have given up their processor. Each hand-off to a sleeping thread is one such wait,
    ///        and a sync is one or several. Those of a thread that ends during the step are missing.
    public record Effort(double seconds, long cpuNanos, long allocatedBytes, Map<String, Long> waits) {
        public long allWaits() {
            return waits.values().stream().mapToLong(Long::longValue).sum();
        }
    }

    /// What the JVMs have synced and sent during a step.
    ///
    /// @param seconds for how long the meter has counted
    /// @param syncs of files and directories
    /// @param messages the requests and responses between the JVMs
    public record Traffic(double seconds, long syncs, long messages) {
    }

    private ProcessMeter() {
    }

    /// Attaches to JVMs that were started with [#OPTION].
    public static ProcessMeter attach(List<Long> pids) throws IOException {
        ProcessMeter meter = new ProcessMeter();
        try {
            for (long pid : pids) {
                meter.jvms.add(new Watched(pid));
            }
            return meter;
        } catch (IOException | AttachNotSupportedException e) {
            meter.close();
            throw new IOException("could not attach to the processes " + pids, e);
        }
    }

    /// Reads counters before and after the step, and so does not slow it.
    public Effort effort(LockStep.Step step) throws Exception {
        long startNanos = System.nanoTime();
        long cpuBefore = cpuNanos();
        long bytesBefore = allocatedBytes();
        Map<Long, Long> waitsBefore = waitsByThread();
        step.run();
        Map<Long, Long> waitsAfter = waitsByThread();
        long allocatedBytes = allocatedBytes() - bytesBefore;
        long cpuNanos = cpuNanos() - cpuBefore;
        double seconds = (System.nanoTime() - startNanos) / 1e9;
        Map<Long, String> kinds = new HashMap<>();
        for (Watched jvm : jvms) {
            jvm.addKindsOfThreads(kinds);
        }
        Map<String, Long> waits = new TreeMap<>();
        waitsAfter.forEach((thread, count) ->
                waits.merge(kinds.getOrDefault(thread, UNNAMED), count - waitsBefore.getOrDefault(thread, 0L), Long::sum));
        return new Effort(seconds, cpuNanos, allocatedBytes, waits);
    }

    private long cpuNanos() {
        return jvms.stream().mapToLong(jvm -> jvm.process.info().totalCpuDuration().orElseThrow().toNanos()).sum();
    }

    private long allocatedBytes() {
        return jvms.stream().mapToLong(jvm -> jvm.threads.getTotalThreadAllocatedBytes()).sum();
    }

    private Map<Long, Long> waitsByThread() throws IOException {
        Map<Long, Long> waits = new HashMap<>();
        for (Watched jvm : jvms) {
            try (DirectoryStream<Path> tasks = Files.newDirectoryStream(Path.of("/proc", Long.toString(jvm.process.pid()), "task"))) {
                for (Path task : tasks) {
                    try {
                        WAITS.matcher(Files.readString(task.resolve("status"))).results()
                                .forEach(line -> waits.put(Long.valueOf(task.getFileName().toString()), Long.valueOf(line.group(1))));
                    } catch (IOException _) {
                        // The thread has ended.
                    }
                }
            }
        }
        return waits;
    }

    /// Has the flight recorder note each sync and each read of a socket, which slows the step. A long request takes several reads and
    /// writes, but a response only one read. So this counts the responses, and one request for each.
    ///
    /// @param ports where the JVMs listen for each other
    public Traffic traffic(Set<Integer> ports, LockStep.Step step) throws Exception {
        Path file = Files.createTempFile("leasehold-traffic", ".jfr");
        try {
            long startNanos = System.nanoTime();
            for (Watched jvm : jvms) {
                jvm.recording = jvm.recorder.newRecording();
                jvm.recorder.setRecordingSettings(jvm.recording, EVENTS);
                jvm.recorder.startRecording(jvm.recording);
            }
            step.run();
            jvms.forEach(jvm -> jvm.recorder.stopRecording(jvm.recording));
            double seconds = (System.nanoTime() - startNanos) / 1e9;
            long syncs = 0;
            long responses = 0;
            for (Watched jvm : jvms) {
                jvm.recorder.copyTo(jvm.recording, file.toString());
                jvm.recorder.closeRecording(jvm.recording);
                for (RecordedEvent event : RecordingFile.readAllEvents(file)) {
                    if (event.getEventType().getName().equals("jdk.FileForce")) {
                        syncs++;
                    } else if (event.hasField("port") && ports.contains(event.getInt("port")) && event.getLong("bytesRead") > 0) {
                        responses++;
                    }
                }
            }
            return new Traffic(seconds, syncs, 2 * responses);
        } finally {
            Files.delete(file);
        }
    }

    /// Must precede the end of the JVMs.
    @Override
    public void close() throws IOException {
        for (Watched jvm : jvms) {
            jvm.connector.close();
        }
    }

    private static final class Watched {
        final ProcessHandle process;
        final JMXConnector connector;
        final MBeanServerConnection beans;
        final ThreadMXBean threads;
        final FlightRecorderMXBean recorder;
        long recording;

        @SuppressWarnings("BanJNDI") // The address is that of the local agent of a JVM that the caller has started.
        Watched(long pid) throws IOException, AttachNotSupportedException {
            process = ProcessHandle.of(pid).orElseThrow();
            VirtualMachine machine = VirtualMachine.attach(Long.toString(pid));
            try {
                connector = JMXConnectorFactory.connect(new JMXServiceURL(machine.startLocalManagementAgent()));
            } finally {
                machine.detach();
            }
            beans = connector.getMBeanServerConnection();
            threads = ManagementFactory.getPlatformMXBean(beans, ThreadMXBean.class);
            recorder = ManagementFactory.newPlatformMXBeanProxy(beans, FlightRecorderMXBean.MXBEAN_NAME, FlightRecorderMXBean.class);
        }

        /// Linux keeps only 15 characters of a name, and only a dump of the threads has the numbers that Linux gives them.
        void addKindsOfThreads(Map<Long, String> kinds) throws IOException, JMException {
            Matcher thread = JAVA_THREAD.matcher((String) beans.invoke(new ObjectName("com.sun.management:type=DiagnosticCommand"),
                    "threadPrint", new Object[] {new String[0]}, new String[] {String[].class.getName()}));
            while (thread.find()) {
                kinds.put(Long.valueOf(thread.group(2)), PARTICULARS.matcher(thread.group(1)).replaceAll(""));
            }
        }
    }
}
