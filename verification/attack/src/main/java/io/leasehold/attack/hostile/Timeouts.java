package io.leasehold.attack.hostile;

import java.time.Duration;

/// The time limits of an attack. The report counts an exceeded limit against the node.
///
/// @param accept for the node to accept a queue pair
/// @param response for the node to respond to an intruder
/// @param newcomer for an honest client to connect during an attack
/// @param session for the node to keep a silent session; intruders send no heartbeats
/// @param cleanup for the last round to end, and for the node to release what the intruders held; longer than `session`, and than the
///     node keeps a connection that sends no hello
record Timeouts(Duration accept, Duration response, Duration newcomer, Duration session, Duration cleanup) {
    /// The limits of `bin/leasehold attack`.
    static final Timeouts COMMAND = new Timeouts(Duration.ofSeconds(2), Duration.ofSeconds(10), Duration.ofSeconds(5),
            Duration.ofSeconds(5), Duration.ofSeconds(30));
}
