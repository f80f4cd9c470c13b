package io.leasehold.trials.soak;

/// What the checker asks of a client process. Arguments and results are numbers.
enum Verb {
    /// Takes a key, a version and a length.
    SET,
    /// Takes a key.
    DELETE,
    /// Takes a key, and returns the version, or nothing if the key is absent.
    GET,
    /// Takes a counter and a component, adds one to the component by `merge`, and returns its new value.
    INCREMENT,
    /// Takes an element's number and a length.
    PUT,
    /// Returns an element's number, or nothing if the queue is empty.
    RECEIVE,
    /// Acknowledges what the thread received last, and returns 1 if the element was still its own, else 0.
    ACKNOWLEDGE,
    /// Takes a structure's number, a count and a length. It creates the structure, fills it, empties it and destroys it.
    CYCLE,
    /// Takes the number of a structure whose cycle was interrupted, and destroys it if it exists.
    DESTROY,
    /// Removes all counters, and returns how many entries the long-lived maps still have.
    REMOVE_COUNTERS
}
