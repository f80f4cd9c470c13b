package io.leasehold.benchmarks.workload;

import java.io.Serializable;

/// Where the map of the everyday workloads is, and what it holds.
public record EverydayData(Connector server, int keys, int valueBytes) implements Serializable {
}
