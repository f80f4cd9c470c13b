package io.leasehold.structures.internal.protocol.map;

/// Says what an operation does when the entry is present, and when it is absent.
public enum ChangeKind {
    GET(Action.KEEP, Action.KEEP),
    CONTAINS(Action.KEEP, Action.KEEP),
    PUT(Action.WRITE, Action.WRITE),
    SET(Action.WRITE, Action.WRITE),
    PUT_IF_ABSENT(Action.KEEP, Action.WRITE),
    REPLACE(Action.WRITE, Action.KEEP),
    REPLACE_EQUAL(Action.WRITE, Action.KEEP),
    REMOVE(Action.REMOVE, Action.KEEP),
    DELETE(Action.REMOVE, Action.KEEP),
    REMOVE_EQUAL(Action.REMOVE, Action.KEEP);

    private final Action present;
    private final Action absent;

    ChangeKind(Action present, Action absent) {
        this.present = present;
        this.absent = absent;
    }

    public Action action(boolean isPresent) {
        return isPresent ? present : absent;
    }

    public boolean writes() {
        return present != Action.KEEP || absent != Action.KEEP;
    }

    /// Whether it may store a value.
    public boolean hasValue() {
        return present == Action.WRITE || absent == Action.WRITE;
    }

    public boolean readsValue() {
        return this != CONTAINS && this != SET && this != DELETE;
    }

    /// Whether it changes only an entry with an expected value.
    public boolean compares() {
        return this == REPLACE_EQUAL || this == REMOVE_EQUAL;
    }
}
