package io.leasehold.rdma.internal.verbs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.rdma.CompletionQueue;
import io.leasehold.rdma.DeviceOptions;
import io.leasehold.rdma.NetworkPath;
import io.leasehold.rdma.QueuePairOptions;
import io.leasehold.rdma.RdmaException;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// The choice of device, port and path reaches the queue pairs.
@EnabledOnOs(value = OS.LINUX, disabledReason = "the verbs provider needs Linux")
final class NetworkPathTest {
    private static final NetworkPath PATH = NetworkPath.builder().trafficClass(106).serviceLevel(3).partitionIndex(2).build();

    @Test
    void textAndBuilderMeanTheSame() {
        assertThat(DeviceOptions.parse("verbs:mlx5_0/1/3, SL=3,pkey-index=2,tclass=106"))
                .isEqualTo(DeviceOptions.verbs().withDevice("mlx5_0/1/3").withPath(PATH))
                .isEqualTo(DeviceOptions.verbs().withPath(PATH).withDevice("mlx5_0/1/3"));
        assertThat(DeviceOptions.parse("verbs,sl=3").path()).isEqualTo(NetworkPath.builder().serviceLevel(3).build());
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', value = {"sl=16|0 to 15", "tclass=256|0 to 255", "pkey-index=65536|0 to 65535", "sl=-1|sl=-1",
        "dscp=26|tclass=N", "sl=1,sl=2|at most once", "sl=99999999999|sl=N", "sl=1,|sl=N"})
    void aWrongSettingIsRefused(String settings, String message) {
        assertThatIllegalArgumentException().isThrownBy(() -> DeviceOptions.parse("verbs," + settings)).withMessageContaining(message);
        assertThatThrownBy(() -> VerbsDevice.open(new FakeVerbs(), DeviceOptions.verbs().withDevice("fake0," + settings)))
                .isInstanceOf(RdmaException.class).hasMessageContaining(message);
    }

    @Test
    void queuePairsGetThePath() {
        Map<Integer, byte[]> byMask = new HashMap<>();
        FakeVerbs fake = new FakeVerbs() {
            @Override
            public void modifyQp(long queuePair, long attributes, int mask) {
                super.modifyQp(queuePair, attributes, mask);
                byMask.put(mask, modified);
            }
        };
        try (VerbsDevice device = VerbsDevice.open(fake, DeviceOptions.verbs().withPath(PATH))) {
            CompletionQueue completions = device.createCompletionQueue(1);
            fake.connectedPair((VerbsProtectionDomain) device.allocateProtectionDomain(), QueuePairOptions.of(completions, completions), 1);
            assertThat(byMask.get(Abi.PairAttributes.MASK_INIT)[Abi.PairAttributes.PKEY_INDEX]).isEqualTo((byte) 2);
            assertThat(byMask.get(Abi.PairAttributes.MASK_RTR)[Abi.PairAttributes.TRAFFIC_CLASS]).isEqualTo((byte) 106);
            assertThat(byMask.get(Abi.PairAttributes.MASK_RTR)[Abi.PairAttributes.SERVICE_LEVEL]).isEqualTo((byte) 3);
        }
    }

    @ParameterizedTest
    @CsvSource({"127.0.0.1, '', fake1, 2", "localhost, '', fake1, 2", "127.0.0.2, '', fake0, 1", "127.0.0.1, fake0, fake0, 1"})
    void theDeviceAndPortWithTheAddressArePreferred(String host, String named, String chosen, int port) {
        FakeVerbs fake = new FakeVerbs() {
            // Only port 2 of the second device has 127.0.0.1.
            @Override
            public int queryGidTable(long asked, long entries, int most) {
                int count = super.queryGidTable(asked, entries, most);
                if (RawMemory.getLong(asked + Abi.Context.DEVICE) != listDevices().getLast().pointer()) {
                    return count;
                }
                long entry = entries + Abi.GidEntry.BYTES;
                RawMemory.putInt(entry + Abi.GidEntry.PORT, 2);
                RawMemory.putBytes(entry + Abi.GidEntry.GID + 10, new byte[] {-1, -1, 127, 0, 0, 1});
                return count + 1;
            }
        };
        fake.firstAtomics = 1;
        fake.ports = 2;
        try (VerbsDevice device = VerbsDevice.open(fake, DeviceOptions.verbs().withDevice(named).withAddress(host, 0))) {
            assertThat(device.attributes().name()).isEqualTo(chosen);
            assertThat(device.port().number()).isEqualTo(port);
        }
    }
}
