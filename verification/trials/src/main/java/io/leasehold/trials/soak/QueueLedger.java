package io.leasehold.trials.soak;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// The elements that the acknowledged queue must hold, and those that it may hold. Thread-safe.
final class QueueLedger {
    /// An element whose put or acknowledgement was in doubt may never turn up. Beyond this many, the ledger forgets the oldest.
    private static final int ELEMENTS_MAX = 4096;

    private final Map<Long, Element> elements = new LinkedHashMap<>();
    private long lastNumber;

    private static final class Element {
        private final int bytes;
        private boolean isPut;
        /// Acknowledgements that are in flight, or whose outcome is unknown.
        private int acknowledgements;

        private Element(int bytes) {
            this.bytes = bytes;
        }

        private boolean isOwed() {
            return isPut && acknowledgements == 0;
        }
    }

    /// Returns the number of the new element.
    synchronized long beginPut(int bytes) {
        if (elements.size() >= ELEMENTS_MAX) {
            elements.values().stream().filter(element -> !element.isOwed()).findFirst().ifPresent(elements.values()::remove);
        }
        elements.put(++lastNumber, new Element(bytes));
        return lastNumber;
    }

    /// Ends the put, and returns what is wrong with its outcome.
    synchronized Optional<String> endPut(long number, Response.Outcome outcome) {
        Element element = outcome.hadNoEffect() ? elements.remove(number) : elements.get(number);
        if (element != null) {
            element.isPut = outcome == Response.Outcome.ACKNOWLEDGED;
        }
        return element == null && outcome.hadNoEffect() ? Optional.of("it was delivered, although its put failed without effect")
                : Optional.empty();
    }

    synchronized void beginAcknowledge(long number) {
        Element element = elements.get(number);
        if (element != null) {
            element.acknowledgements++;
        }
    }

    /// Ends the acknowledgement, and returns what is wrong with its result. The queue may deliver an element several times, but only one
    /// consumer may succeed in acknowledging it.
    synchronized Optional<String> endAcknowledge(long number, Response response) {
        if (response.isAcknowledged() && response.result().orElseThrow() == 1) {
            return elements.remove(number) != null ? Optional.empty() : Optional.of("it was consumed twice, or never put");
        }
        Element element = elements.get(number);
        if (element != null && (response.isAcknowledged() || response.outcome().hadNoEffect())) {
            element.acknowledgements--;
        }
        return Optional.empty();
    }

    /// The numbers of the elements that the queue must still deliver.
    synchronized List<Long> owed() {
        return elements.entrySet().stream().filter(entry -> entry.getValue().isOwed()).map(Map.Entry::getKey).toList();
    }

    synchronized long liveBytes() {
        return elements.values().stream().filter(Element::isOwed).mapToLong(element -> element.bytes).sum();
    }
}
