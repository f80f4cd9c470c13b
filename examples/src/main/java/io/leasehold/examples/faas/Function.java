package io.leasehold.examples.faas;

import io.leasehold.examples.Lifeline;
import io.leasehold.lease.AccessRight;
import io.leasehold.lease.LeaseMode;
import io.leasehold.lease.LeaseRequest;
import io.leasehold.lease.RemoteAddress;
import io.leasehold.lease.Session;
import io.leasehold.lease.SessionOptions;
import io.leasehold.rdma.DeviceOptions;
import io.leasehold.rdma.EndpointAddress;
import java.time.Duration;
import java.util.List;
import java.util.Set;

/// One invocation of a [Stage], in a process of its own: a lease to read its input, one to write its output, and nothing else.
final class Function {
    /// Where the platform leaves the name that the process is known to the node by: arguments can be seen by everybody.
    static final String PRINCIPAL_VARIABLE = "LEASEHOLD_FAAS_PRINCIPAL";
    /// Longer than any of them takes; whoever dies holds up nobody for longer.
    static final Duration TERM = Duration.ofSeconds(10);

    private Function() {
    }

    /// A part of the node's memory; what may be done there is said by the node.
    record Place(RemoteAddress address, long lengthBytes) {
        List<String> arguments() {
            return List.of(String.valueOf(address.node()), String.valueOf(address.offset()), String.valueOf(lengthBytes));
        }

        static Place of(List<String> arguments) {
            return new Place(new RemoteAddress(Integer.parseInt(arguments.get(0)), Long.parseLong(arguments.get(1))),
                    Long.parseLong(arguments.get(2)));
        }
    }

    /// The lease that lets a function read its input.
    static LeaseRequest toRead(Place place) {
        return LeaseRequest.of(place.address(), place.lengthBytes(), Set.of(AccessRight.READ), LeaseMode.SHARED, TERM);
    }

    /// The lease that lets a function write its output.
    static LeaseRequest toWrite(Place place) {
        return LeaseRequest.of(place.address(), place.lengthBytes(), Set.of(AccessRight.WRITE), LeaseMode.EXCLUSIVE, TERM);
    }

    /// A session at `node` for who is known as `principal`.
    static Session connect(String node, String principal) {
        EndpointAddress address = EndpointAddress.parse(node);
        DeviceOptions device = DeviceOptions.parse(address.provider());
        return Session.connect(address, SessionOptions.defaults().withDevice(device).withPrincipal(principal));
    }

    /// Carries out the invocation that `arguments` say: the stage, the node, the place of the input and that of the output.
    ///
    /// @return the exit code
    static int run(List<String> arguments) {
        Lifeline.ofStandardInput();
        String principal = System.getenv().getOrDefault(PRINCIPAL_VARIABLE, "");
        try (Session session = connect(arguments.get(1), principal)) {
            invoke(Stage.of(arguments.get(0)), Access.leased(session), Place.of(arguments.subList(2, 5)),
                    Place.of(arguments.subList(5, 8)));
            return 0;
        }
    }

    /// Applies `stage` to what is at `input`, and leaves the result at `output`.
    static void invoke(Stage stage, Access access, Place input, Place output) {
        Frame read;
        try (Range lease = access.open(toRead(input))) {
            read = Frame.read(lease);
        }
        Frame result = stage.apply(read);
        try (Range lease = access.open(toWrite(output))) {
            result.write(lease);
        }
    }
}
