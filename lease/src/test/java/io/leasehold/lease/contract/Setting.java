package io.leasehold.lease.contract;

import io.leasehold.lease.LeaseMode;
import io.leasehold.lease.NodeOptions;
import io.leasehold.rdma.RdmaDevice;
import java.util.function.LongSupplier;
import java.util.function.UnaryOperator;

/// Where a property is tried: a fabric, and what is wrong with it on purpose, so that a test can show that the property notices.
///
/// @param fabric the fabric
/// @param node options of the node
/// @param nodeDevice put around the node's device
/// @param clientDevice put around the clients' device
/// @param nodeClock put around the node's clock; the clients keep the true one
/// @param modes what becomes of the mode of a request for a lease on its way to the node
/// @param threads the server threads of the node
/// @param hasSides whether bare clients make their accesses on a side queue pair
public record Setting(Fabric fabric, UnaryOperator<NodeOptions> node, UnaryOperator<RdmaDevice> nodeDevice,
        UnaryOperator<RdmaDevice> clientDevice, UnaryOperator<LongSupplier> nodeClock, UnaryOperator<LeaseMode> modes, int threads,
        boolean hasSides) {
    /// A fabric with which nothing is wrong.
    public static Setting on(Fabric fabric) {
        return new Setting(fabric, options -> options, device -> device, device -> device, clock -> clock, mode -> mode, 1, false);
    }

    /// The same with other options of the node.
    Setting withNode(UnaryOperator<NodeOptions> change) {
        return new Setting(fabric, options -> change.apply(node.apply(options)), nodeDevice, clientDevice, nodeClock, modes, threads,
                hasSides);
    }

    /// The same with bare clients on side queue pairs.
    Setting withSides() {
        return new Setting(fabric, node, nodeDevice, clientDevice, nodeClock, modes, threads, true);
    }

    /// The same with four server threads.
    Setting withFourThreads() {
        return new Setting(fabric, node, nodeDevice, clientDevice, nodeClock, modes, 4, hasSides);
    }

    /// The same with leases that rest on regions.
    public Setting withRegions() {
        return withNode(NodeOptions::withRegionsOnly);
    }

    /// The same with something around the node's device.
    Setting withNodeDevice(UnaryOperator<RdmaDevice> around) {
        return new Setting(fabric, node, around, clientDevice, nodeClock, modes, threads, hasSides);
    }

    /// The same with something around the clients' device.
    Setting withClientDevice(UnaryOperator<RdmaDevice> around) {
        return new Setting(fabric, node, nodeDevice, around, nodeClock, modes, threads, hasSides);
    }

    /// The same with another clock of the node.
    Setting withNodeClock(UnaryOperator<LongSupplier> around) {
        return new Setting(fabric, node, nodeDevice, clientDevice, around, modes, threads, hasSides);
    }

    /// The same with requests whose modes change on their way.
    Setting withModes(UnaryOperator<LeaseMode> change) {
        return new Setting(fabric, node, nodeDevice, clientDevice, nodeClock, change, threads, hasSides);
    }
}
