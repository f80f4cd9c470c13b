package io.leasehold.replication;

import com.google.common.base.Preconditions;
import com.google.common.base.Splitter;
import io.leasehold.lease.NodeOptions;
import io.leasehold.rdma.EndpointAddress;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.net.UnknownHostException;
import java.util.List;
import java.util.function.Function;

/// The members that an application lists, and the place of this instance among them.
record MemberList(List<String> addresses, int self) {
    /// Where a host's name leads.
    enum Whereabouts {
        LOOPBACK,
        THIS_HOST,
        ELSEWHERE,
        /// An instance that has not started yet may have no entry in DNS.
        UNKNOWN;

        static Whereabouts of(String host) {
            try {
                InetAddress address = InetAddress.getByName(host);
                return address.isLoopbackAddress() ? LOOPBACK : NetworkInterface.getByInetAddress(address) != null ? THIS_HOST : ELSEWHERE;
            } catch (UnknownHostException _) {
                return UNKNOWN;
            } catch (SocketException e) {
                throw new UncheckedIOException("cannot list the addresses of this host", e);
            }
        }

        boolean isHere() {
            return this == LOOPBACK || this == THIS_HOST;
        }
    }

    /// @param stated the instance's own entry, or empty
    /// @throws IllegalArgumentException unless exactly one entry is that of this instance
    static MemberList find(String members, String stated, Function<String, Whereabouts> hosts) {
        List<String> addresses = Splitter.onPattern("[,;\\s]+").omitEmptyStrings().splitToList(members);
        for (String address : addresses) {
            EndpointAddress parsed = EndpointAddress.parse(address);
            Preconditions.checkArgument(parsed.port() != 0 && !parsed.host().matches("0\\.0\\.0\\.0|\\[[0:]+]"),
                    "the member %s needs a host and a port that the others can dial", address);
        }
        List<String> own = addresses.stream().filter(address -> stated.isEmpty() ? hosts.apply(hostOf(address)).isHere()
                : address.equalsIgnoreCase(stated)).toList();
        Preconditions.checkArgument(stated.isEmpty() || !own.isEmpty(), "this instance's address %s is not among the members %s; write"
                + " it as the list does", stated, addresses);
        Preconditions.checkArgument(own.size() == 1, "%s of the members %s are addresses of this host; say which one this instance is, by"
                + " memberAddress(…) or leasehold.member.address", own.isEmpty() ? "none" : "several", addresses);
        return new MemberList(addresses, addresses.indexOf(own.getFirst()));
    }

    private static String hostOf(String address) {
        return EndpointAddress.parse(address).host();
    }

    /// Gives the node its number, and has it listen at its entry unless `options` have a port.
    ///
    /// @throws IllegalArgumentException if the others could not reach it there
    NodeOptions place(NodeOptions options, Function<String, Whereabouts> hosts) {
        if (options.device().port() != 0) {
            return options.withNode(self);
        }
        EndpointAddress own = EndpointAddress.parse(addresses.get(self));
        Whereabouts here = hosts.apply(own.host());
        String remedy = "; say where it is to listen, by the device in memberNode(…) or by leasehold.member.listen";
        Preconditions.checkArgument(here.isHere(), "this member cannot listen at %s, which is no address of this host%s", own.host(),
                remedy);
        // Some systems map their own name to a loopback address.
        Preconditions.checkArgument(here != Whereabouts.LOOPBACK
                || addresses.stream().noneMatch(other -> hosts.apply(hostOf(other)) == Whereabouts.ELSEWHERE),
                "%s is a loopback address here, at which members on other hosts cannot reach this one%s", own.host(), remedy);
        return options.withNode(self).withDevice(options.device().withAddress(own.host(), own.port()));
    }
}
