package io.leasehold.lease.internal.client.session;

import io.leasehold.lease.internal.names.Clients;
import io.leasehold.lease.internal.protocol.ClientsCodec;
import io.leasehold.lease.internal.protocol.ControlMessage.ClientPage;
import io.leasehold.lease.internal.protocol.ControlMessage.ListClients;
import io.leasehold.lease.internal.protocol.Feature;
import java.util.ArrayList;
import java.util.List;

/// Lists the clients of a node.
public final class ClientListing {
    private ClientListing() {
    }

    public static Clients atNode(SessionCore core) {
        if (!core.offers(Feature.CLIENTS)) {
            throw new UnsupportedOperationException(core.state().node() + " runs 0.2.0 or older, which cannot list clients; upgrade it");
        }
        List<Clients.Client> all = new ArrayList<>();
        Clients page;
        do {
            page = core.call("list clients", new ListClients(all.isEmpty() ? 0 : all.getLast().number()), ClientPage.class).clients();
            all.addAll(page.sessions());
        } while (page.sessions().size() == ClientsCodec.CLIENTS_MAX);
        return new Clients(page.calls(), all);
    }
}
