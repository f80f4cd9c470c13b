package io.leasehold.examples.payroll;

import static java.util.stream.Collectors.toMap;

import io.leasehold.examples.faas.Access;
import io.leasehold.examples.faas.HandedRights;
import io.leasehold.lease.MemoryNode;
import io.leasehold.lease.NodeOptions;
import io.leasehold.lease.Session;
import io.leasehold.lease.SessionOptions;
import java.util.Set;
import java.util.UUID;
import java.util.function.Consumer;

/// The platform: it owns a node, and gives each invocation a session whose principal has the rights of that function alone.
final class Office implements AutoCloseable {
    private static final long NODE_BYTES = 16 << 20;

    private final HandedRights rights;
    private final MemoryNode node;
    private final Session session;
    private final Hiring hiring;

    Office() {
        String owner = secret();
        rights = new HandedRights(owner);
        NodeOptions options = NodeOptions.ofMemory(NODE_BYTES).withPolicy(rights);
        node = MemoryNode.start(options.withDevice(options.device().withAddress("127.0.0.1", 0)));
        try {
            session = connect(owner);
            hiring = new Hiring(session, Access.leasedTogether(session));
        } catch (RuntimeException e) {
            node.close();
            throw e;
        }
    }

    private static String secret() {
        return UUID.randomUUID().toString();
    }

    private Session connect(String principal) {
        return Session.connect(node.address().toString(), SessionOptions.defaults().withPrincipal(principal));
    }

    /// The application as the owner of the node runs it.
    Hiring hiring() {
        return hiring;
    }

    /// Runs each function with its own rights, and returns the response.
    String hire(Employee employee) {
        return hiring.hire(employee,
                step -> withRightsOf(step, function -> step.run(hiring.seenThrough(Access.leasedTogether(function)))));
    }

    void withRightsOf(Step step, Consumer<Session> function) {
        String principal = secret();
        rights.hand(principal, step.rights().entrySet().stream()
                .collect(toMap(right -> right.getKey().memoryName(), right -> Set.of(right.getValue()))));
        try (Session invocation = connect(principal)) {
            function.accept(invocation);
        } finally {
            rights.withdraw(principal);
        }
    }

    @Override
    public void close() {
        session.close();
        node.close();
    }
}
