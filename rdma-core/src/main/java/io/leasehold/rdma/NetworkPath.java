package io.leasehold.rdma;

import java.util.HashSet;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// The class of service and the partition in which the packets of a verbs device travel. Immutable.
///
/// Each setting is 0 by default. It applies to what this device sends, so nodes and clients should use the same path. The software
/// fabric ignores it, and RDMA-CM chooses the path of the queue pairs that it connects.
///
/// @see DeviceOptions#withPath
public final class NetworkPath {
    private static final Pattern SETTING = Pattern.compile("([a-z-]+)\\s*=\\s*(\\d{1,9})");

    private final int trafficClass;
    private final int serviceLevel;
    private final int partitionIndex;

    private NetworkPath(Builder builder) {
        trafficClass = builder.trafficClass;
        serviceLevel = builder.serviceLevel;
        partitionIndex = builder.partitionIndex;
    }

    /// Returns a builder in which each setting is 0.
    public static Builder builder() {
        return new Builder();
    }

    /// Reads any of the settings that [#toString()] writes, in any order.
    static NetworkPath parse(String text) {
        Builder builder = builder();
        Set<String> seen = new HashSet<>();
        for (String setting : text.split(",", -1)) {
            Matcher matcher = SETTING.matcher(setting.strip().toLowerCase(Locale.ROOT));
            if (!matcher.matches() || !seen.add(matcher.group(1))) {
                throw malformed(setting);
            }
            int value = Integer.parseInt(matcher.group(2));
            switch (matcher.group(1)) {
                case "tclass" -> builder.trafficClass(value);
                case "sl" -> builder.serviceLevel(value);
                case "pkey-index" -> builder.partitionIndex(value);
                default -> throw malformed(setting);
            }
        }
        return builder.build();
    }

    private static IllegalArgumentException malformed(String setting) {
        return new IllegalArgumentException("cannot use the device setting '" + setting
                + "'; write tclass=N, sl=N or pkey-index=N, each at most once and with a decimal number");
    }

    /// The traffic class of the global route header. On RoCE v2 its upper six bits are the DSCP.
    public int trafficClass() {
        return trafficClass;
    }

    /// The service level.
    public int serviceLevel() {
        return serviceLevel;
    }

    /// The index of the partition key in the port's table.
    public int partitionIndex() {
        return partitionIndex;
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof NetworkPath path && trafficClass == path.trafficClass && serviceLevel == path.serviceLevel
                && partitionIndex == path.partitionIndex;
    }

    @Override
    public int hashCode() {
        return Objects.hash(trafficClass, serviceLevel, partitionIndex);
    }

    /// The settings as they follow a device name, for example `tclass=106,sl=3,pkey-index=0`.
    @Override
    public String toString() {
        return "tclass=" + trafficClass + ",sl=" + serviceLevel + ",pkey-index=" + partitionIndex;
    }

    /// Builds a path. A setter throws [IllegalArgumentException] for a value outside its range. Not thread-safe.
    public static final class Builder {
        private int trafficClass;
        private int serviceLevel;
        private int partitionIndex;

        private Builder() {
        }

        /// Sets the traffic class, 0 to 255.
        public Builder trafficClass(int value) {
            trafficClass = checked("traffic class", value, 255);
            return this;
        }

        /// Sets the service level, 0 to 15.
        public Builder serviceLevel(int value) {
            serviceLevel = checked("service level", value, 15);
            return this;
        }

        /// Sets the index of the partition key, 0 to 65,535. The port's table must have that entry.
        public Builder partitionIndex(int value) {
            partitionIndex = checked("partition key index", value, 65_535);
            return this;
        }

        /// Returns the path.
        public NetworkPath build() {
            return new NetworkPath(this);
        }

        private static int checked(String name, int value, int max) {
            if (value < 0 || value > max) {
                throw new IllegalArgumentException(name + " " + value + " is outside 0 to " + max);
            }
            return value;
        }
    }
}
