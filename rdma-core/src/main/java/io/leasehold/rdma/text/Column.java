package io.leasehold.rdma.text;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/// The columns of a configuration file, in their default order.
enum Column {
    HOST, PORT, ROLE, PROVIDER;

    /// The columns that `fields` name, or an empty list if they are not a header row.
    static List<Column> ofHeader(List<String> fields) {
        List<Column> columns = new ArrayList<>();
        for (String field : fields) {
            Column column = named(field);
            if (column == null) {
                return List.of();
            }
            // A title such as "IP address" arrives as two fields.
            if (columns.isEmpty() || columns.getLast() != column) {
                columns.add(column);
            }
        }
        // A single word is the name of a host, even if that name is "server".
        return columns.size() > 1 ? List.copyOf(columns) : List.of();
    }

    private static @Nullable Column named(String title) {
        return switch (title.toLowerCase(Locale.ROOT).replaceAll("[_-]", "")) {
            case "host", "name", "hostname", "host:port", "ip", "address", "ipaddress", "server", "machine" -> HOST;
            case "port" -> PORT;
            case "role", "type" -> ROLE;
            case "provider", "device" -> PROVIDER;
            default -> null;
        };
    }
}
