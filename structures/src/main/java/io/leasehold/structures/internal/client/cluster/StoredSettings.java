package io.leasehold.structures.internal.client.cluster;

import com.google.common.base.Preconditions;
import io.leasehold.lease.AccessDeniedException;
import io.leasehold.structures.internal.replicated.protocol.Decoder;
import io.leasehold.structures.internal.replicated.protocol.LogPosition;
import io.leasehold.structures.internal.replicated.protocol.NodeAnswer;
import io.leasehold.structures.internal.replicated.protocol.Operation;
import io.leasehold.structures.internal.replicated.protocol.Request;
import io.leasehold.structures.internal.replicated.protocol.Response;
import io.leasehold.structures.internal.replicated.protocol.Spec;
import io.leasehold.structures.internal.replicated.protocol.Structure;
import io.leasehold.structures.internal.retry.Rejections;
import io.leasehold.structures.internal.retry.RetryDeadline;

/// Reaches the settings of a [configurable][Spec#isConfigurable] structure, which its group keeps. Thread-safe.
public record StoredSettings(ClusterClient client, Structure structure) {
    /// Reads them. Unless it `waits`, it fails soon if the group has no majority.
    public Spec read(boolean waits) {
        RetryDeadline deadline = client.begin("reading the settings of '" + structure.spec().name() + "'").waiting(waits);
        NodeAnswer answer = run(Operation.Configure.NOTHING, deadline).answer();
        // They cannot have changed while a member of 0.3.0 may lead.
        return answer instanceof NodeAnswer.Invalid ? structure.spec() : specIn(answer, deadline);
    }

    /// Changes those that differ, unless the principal may only read the structure, and returns what it has then.
    ///
    /// @throws IllegalArgumentException if one differs while a member is of 0.3.0
    public Spec change(Operation.Configure stated) {
        return change(stated, true);
    }

    /// As [#change], but it leaves them as they are while a member may be of 0.3.0.
    public Spec offer(Operation.Configure stated) {
        return change(stated, false);
    }

    private Spec change(Operation.Configure stated, boolean insists) {
        Spec found = read(true);
        if (found.with(stated).equals(found)) {
            return found;
        }
        RetryDeadline deadline = client.begin("changing the settings of '" + found.name() + "'");
        try {
            NodeAnswer answer = (insists ? client.onceUpgraded(deadline, () -> run(stated, deadline)) : run(stated, deadline)).answer();
            Preconditions.checkArgument(!answer.equals(Request.NOT_CURRENT), "'%s' has other settings, which cannot change until all"
                    + " members are known to run 0.6.0", found.name());
            Preconditions.checkArgument(!(insists && answer instanceof NodeAnswer.Invalid),
                    "'%s' has other settings, which cannot change while a member is of 0.3.0; upgrade all members first", found.name());
            return answer instanceof NodeAnswer.Invalid ? found : specIn(answer, deadline);
        } catch (AccessDeniedException e) {
            if (!Rejections.isOfPolicy(e)) {
                throw e;
            }
            return found;
        }
    }

    private Response run(Operation.Configure operation, RetryDeadline deadline) {
        return client.runSince(LogPosition.NONE, structure.places().getFirst(), operation, deadline);
    }

    private static Spec specIn(NodeAnswer answer, RetryDeadline deadline) {
        return Decoder.read(ClusterClient.expect(answer, NodeAnswer.Data.class, deadline).bytes(), Spec::decode);
    }
}
