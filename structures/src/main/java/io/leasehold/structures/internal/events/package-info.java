/// The Flight Recorder events of maps and queues.
package io.leasehold.structures.internal.events;
