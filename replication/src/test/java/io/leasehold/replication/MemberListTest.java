package io.leasehold.replication;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.leasehold.lease.NodeOptions;
import io.leasehold.replication.MemberList.Whereabouts;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class MemberListTest {
    private static final NodeOptions USUAL = NodeOptions.ofMemory(1 << 20);

    private static Whereabouts resolve(String host) {
        return switch (host) {
            case "here" -> Whereabouts.THIS_HOST;
            case "loop" -> Whereabouts.LOOPBACK;
            case "far" -> Whereabouts.ELSEWHERE;
            default -> Whereabouts.UNKNOWN;
        };
    }

    private static NodeOptions place(String members, String stated, NodeOptions options) {
        return MemberList.find(members, stated, MemberListTest::resolve).place(options, MemberListTest::resolve);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', value = {"far:1, here:2, unborn:3 | '' | 1 | here:2", "loop:1;loop:2 loop:3 | LOOP:3 | 2 | loop:3"})
    void anInstanceFindsItsEntry(String members, String stated, int number, String address) {
        NodeOptions placed = place(members, stated, USUAL);

        assertThat(placed.node()).isEqualTo(number);
        assertThat(placed.device().host() + ":" + placed.device().port()).isEqualTo(address);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', value = {"here:1,here:2 | '' | several of the members", "far:1,unborn:1 | '' | none of the members",
        "here:1,far:1 | here:2 | is not among the members", "here:0 | '' | needs a host and a port", "0.0.0.0:1 | '' | needs a host",
        "far:1,far:2 | far:2 | is no address of this host", "loop:1,far:1 | '' | is a loopback address here"})
    void aDoubtfulListIsRefused(String members, String stated, String message) {
        assertThatIllegalArgumentException().isThrownBy(() -> place(members, stated, USUAL)).withMessageContaining(message);
    }

    @Test
    void aMemberBehindATranslatedAddressListensWhereItIsTold() {
        NodeOptions told = USUAL.withDevice(USUAL.device().withAddress("here", 9));

        assertThat(place("far:1,far:2", "far:2", told)).isEqualTo(told.withNode(1));
    }
}
