package io.leasehold.lease.internal.client.session;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.lease.ClusterMember;
import io.leasehold.lease.internal.names.Listing;
import io.leasehold.rdma.EndpointAddress;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class KnownMembersTest {
    @ParameterizedTest
    @CsvSource({"true, outer:1", "false, other:1"})
    void aReplacedNodeIsAlsoSoughtAtTheProgramsAddress_ifItIsDurable(boolean isDurable, String expected) {
        EndpointAddress named = EndpointAddress.parse("outer:1", "soft");
        KnownMembers members = new KnownMembers(
                new KnownMembers.Seeds(() -> List.of(new ClusterMember(0, named, 0, 0, false)), true, Duration.ZERO), "soft");
        members.isDurable = isDurable;
        Route route = members.following(0, named);
        assertThat(route.get()).isEqualTo(named);

        List.of(Listing.first(0, 0, true, "inner:1"), Listing.first(0, 5, false, ""), Listing.first(0, 6, true, "other:1"))
                .forEach(members::merge);

        for (String address : List.of("other:1", expected, "other:1")) {
            assertThat(route.get()).isEqualTo(EndpointAddress.parse(address, "soft"));
            route.noteFailure();
        }
    }
}
