package io.leasehold.trials.driver;

/// What is wrong on purpose, to show that the torture notices.
public enum Fault {
    /// Nothing.
    NONE,
    /// Clients note that an element is in a queue before they put it there.
    EARLY_ACKNOWLEDGEMENT,
    /// What a bout leaves at the node is not given back.
    LEAK,
    /// The time for which a client is stopped counts as that of a survivor.
    STALL,
    /// Clients note that they have set a key, and skip one such write in ten.
    LOST_WRITE
}
