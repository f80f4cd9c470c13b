package io.leasehold.lease.internal.protocol;

import io.leasehold.lease.internal.names.Clients;

/// Encodes a page of clients: `calls:u64 count (number:u64 principal:text ageNanos:u64 leases:u32 calls:u64)*`.
public final class ClientsCodec {
    /// A message has room for so many of the longest.
    public static final int CLIENTS_MAX = 14;

    private ClientsCodec() {
    }

    static void write(Clients page, MessageWriter out) {
        out.u64(page.calls()).count(page.sessions().size(), CLIENTS_MAX, "clients");
        page.sessions().forEach(one -> out.u64(one.number()).text(one.principal(), ControlCodec.NAME_BYTES_MAX).u64(one.ageNanos())
                .u32(one.leases()).u64(one.calls()));
    }

    static Clients read(MessageReader in) throws MalformedMessageException {
        return new Clients(in.u64(), in.list(CLIENTS_MAX, "clients",
                one -> new Clients.Client(one.u64(), one.text(ControlCodec.NAME_BYTES_MAX), one.u64(), one.u32(), one.u64())));
    }
}
