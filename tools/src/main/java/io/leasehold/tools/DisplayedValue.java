package io.leasehold.tools;

import java.util.function.Supplier;

/// A stored key or value in the two forms of output.
///
/// @param field the number or string in JSON, on which scripts rely
/// @param text what a person sees
record DisplayedValue(Object field, Supplier<String> text) {
    @Override
    public String toString() {
        return text.get();
    }
}
