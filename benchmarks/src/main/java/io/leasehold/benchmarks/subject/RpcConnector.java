package io.leasehold.benchmarks.subject;

import io.leasehold.benchmarks.workload.Client;
import io.leasehold.benchmarks.workload.Connector;
import io.leasehold.benchmarks.workload.MapStore;
import io.leasehold.benchmarks.workload.QueueStore;
import io.leasehold.benchmarks.workload.Requests;
import io.leasehold.rdma.DeviceOptions;
import io.leasehold.rdma.EndpointAddress;
import io.leasehold.rdma.Link;
import io.leasehold.rdma.RdmaDevice;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// A client of [RpcServer], for one thread. All maps are one.
public record RpcConnector(String server, Link link) implements Connector {
    private static final Duration PATIENCE = Duration.ofSeconds(10);

    @Override
    public Client connect() {
        RdmaDevice device = RdmaDevice.open(DeviceOptions.soft().withLinks(link));
        RpcEndpoint endpoint = new RpcEndpoint(device);
        endpoint.queuePair.connect(EndpointAddress.parse(server), new byte[0], PATIENCE);
        return new RpcClient(device, endpoint);
    }

    private record RpcClient(RdmaDevice device, RpcEndpoint endpoint) implements Client {
        @Override
        public MapStore map(String name, long entries) {
            return new RpcMap(endpoint);
        }

        @Override
        public QueueStore queue(String name) {
            throw new UnsupportedOperationException("the baseline has no queues");
        }

        @Override
        public void close() {
            endpoint.close();
            device.close();
        }
    }

    /// Writes the message of a number, and tells its length.
    private interface Message {
        int write(int number, MemorySegment into);
    }

    /// Takes the answer to the message of a number.
    private interface Answer {
        void take(int number, MemorySegment from);
    }

    /// Messages take the slots from 0 on, and so do their answers, in the same order: queue pairs keep it.
    private record RpcMap(RpcEndpoint endpoint) implements MapStore {
        @Override
        public byte @Nullable [] get(byte[] key) throws InterruptedException {
            Requests requests = new Requests();
            requests.addRead(key);
            execute(requests);
            return requests.found(0);
        }

        @Override
        public void set(byte[] key, byte[] value) throws InterruptedException {
            Requests requests = new Requests();
            requests.addWrite(key, value);
            execute(requests);
        }

        @Override
        public void execute(Requests requests) throws InterruptedException {
            int reads = requests.reads().size();
            exchange(reads + requests.writes().size(), (i, into) -> i < reads ? RpcMessage.write(into, requests.reads().get(i), null)
                    : RpcMessage.write(into, requests.writes().get(i - reads), requests.value(i - reads)), (i, answer) -> {
                        if (i < reads) {
                            requests.answer(i, RpcMessage.value(answer));
                        }
                    });
        }

        /// Sends so many messages and takes their answers.
        private void exchange(int count, Message message, Answer answer) throws InterruptedException {
            for (int first = 0; first < count; first += RpcEndpoint.SLOTS) {
                int end = Math.min(count, first + RpcEndpoint.SLOTS);
                for (int i = first; i < end; i++) {
                    endpoint.add(i - first, message.write(i, endpoint.outgoing(i - first)));
                }
                endpoint.post();
                for (int i = first, idle = 0; i < end;) {
                    int slot = endpoint.poll();
                    if (slot < 0) {
                        endpoint.await(idle++);
                        continue;
                    }
                    answer.take(i, endpoint.incoming(slot));
                    endpoint.receiveInto(slot);
                    i++;
                    idle = 0;
                }
            }
        }

        @Override
        public void remove(List<byte[]> keys) throws InterruptedException {
            exchange(keys.size(), (i, into) -> RpcMessage.writeRemoval(into, keys.get(i)), (_, _) -> {
            });
        }
    }
}
