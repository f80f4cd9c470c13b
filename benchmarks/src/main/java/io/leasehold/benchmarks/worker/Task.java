package io.leasehold.benchmarks.worker;

import java.io.Serializable;

/// Something for a process of clients to do; goes there, and its result comes back.
///
/// @param <R> what it finds
public interface Task<R extends Serializable> extends Serializable {
    R perform(Workbench workbench) throws Exception;
}
