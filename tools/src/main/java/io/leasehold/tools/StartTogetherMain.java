package io.leasehold.tools;

import io.leasehold.lease.Discovery;
import io.leasehold.rdma.MemcachedConf;
import io.leasehold.rdma.Rendezvous;
import io.leasehold.rdma.RendezvousException;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;

/// The program that runs another one on several hosts at the same moment: waits at a barrier until all of them are there, and then
/// calls the other's main method, in the same JVM, so that the time a JVM takes to start does not count.
///
/// The other program finds in its system properties where it is: `leasehold.cluster.conf`, the file that names the memcached,
/// `leasehold.cluster.host`, the number of this host from 1 on, `leasehold.cluster.hosts`, how many there are, and
/// `leasehold.cluster.run`, which is of this run alone and the same on all hosts. In its arguments `{conf}`, `{host}`, `{hosts}` and
/// `{run}` stand for the same.
public final class StartTogetherMain {
    private static final String USAGE = """
            Usage: StartTogetherMain CONF HOST HOSTS RUN CLASS [ARGUMENT...]

            Waits until HOSTS hosts have come, this one as number HOST, and calls CLASS with the ARGUMENTS; they find each other
            by the memcached that CONF names.
            """;
    private static final int OWN_ARGUMENTS = 5;
    private static final int EXIT_TROUBLE = 1;
    private static final int EXIT_USAGE = 2;
    /// A host that is slow to start keeps the others waiting so long.
    private static final Duration PATIENCE = Duration.ofSeconds(60);
    private static final Duration RENDEZVOUS_TIMEOUT = Duration.ofSeconds(10);
    /// Runs of no concern to each other may share a memcached.
    private static final String CLUSTER = "leasehold.runs";
    private static final String PROPERTIES = "leasehold.cluster.";

    private StartTogetherMain() {
    }

    /// Waits for the others, then becomes the program; ends with 2 if the arguments are wrong, 1 if the others do not come, and
    /// otherwise as the program does.
    public static void main(String[] arguments) throws Throwable {
        if (arguments.length < OWN_ARGUMENTS) {
            System.err.print(USAGE);
            System.exit(EXIT_USAGE);
        }
        Place place;
        Method main;
        try {
            place = new Place(arguments[0], Integer.parseInt(arguments[1]), Integer.parseInt(arguments[2]), arguments[3]);
            main = mainOf(arguments[4]);
            await(place, System.out);
        } catch (IllegalArgumentException e) {
            System.err.println("run: " + e.getMessage());
            System.exit(EXIT_USAGE);
            return;
        } catch (RendezvousException | UncheckedIOException e) {
            System.err.println("run: " + e.getMessage());
            System.exit(EXIT_TROUBLE);
            return;
        }
        place.publish();
        String[] rest = Arrays.stream(arguments).skip(OWN_ARGUMENTS).map(place::fill).toArray(String[]::new);
        try {
            main.invoke(null, (Object) rest);
        } catch (InvocationTargetException e) {
            throw e.getCause();
        }
    }

    /// Where a program runs.
    ///
    /// @param conf the file that names the memcached
    /// @param host number of this host, from 1
    /// @param hosts how many there are
    /// @param run name of the run
    record Place(String conf, int host, int hosts, String run) {
        Place {
            if (host < 1 || host > hosts || hosts > Rendezvous.PARTIES_MAX) {
                throw new IllegalArgumentException("host " + host + " is none of " + hosts + " hosts, of which there may be up to "
                        + Rendezvous.PARTIES_MAX);
            }
            if (run.isBlank()) {
                throw new IllegalArgumentException("the run has no name");
            }
        }

        /// The argument with all placeholders filled.
        String fill(String argument) {
            return argument.replace("{conf}", conf).replace("{hosts}", String.valueOf(hosts)).replace("{host}", String.valueOf(host))
                    .replace("{run}", run);
        }

        void publish() {
            System.setProperty(PROPERTIES + "conf", conf);
            System.setProperty(PROPERTIES + "host", String.valueOf(host));
            System.setProperty(PROPERTIES + "hosts", String.valueOf(hosts));
            System.setProperty(PROPERTIES + "run", run);
        }
    }

    private static Method mainOf(String name) {
        try {
            Method main = Class.forName(name, false, StartTogetherMain.class.getClassLoader())
                    .getDeclaredMethod("main", String[].class);
            if (!Modifier.isStatic(main.getModifiers())) {
                throw new NoSuchMethodException("its main method is not static");
            }
            main.setAccessible(true);
            return main;
        } catch (ClassNotFoundException e) {
            throw new IllegalArgumentException("there is no class " + name + " on the class path", e);
        } catch (NoSuchMethodException e) {
            throw new IllegalArgumentException(name + " has no method 'static void main(String[])' to run", e);
        }
    }

    private static void await(Place place, PrintStream out) {
        MemcachedConf memcached = Discovery.read(Path.of(place.conf())).memcached().orElseThrow(() -> new IllegalArgumentException(
                place.conf() + " lists nodes, but the hosts wait for each other at a memcached; name a memcached.conf"));
        try (Rendezvous rendezvous = Rendezvous.memcached(memcached, CLUSTER, RENDEZVOUS_TIMEOUT)) {
            rendezvous.barrier("start/" + place.run(), place.hosts(), PATIENCE);
        }
        out.println("host " + place.host() + " of " + place.hosts() + " starts");
        out.flush();
    }
}
