package io.leasehold.trials.driver;

import com.google.common.base.Splitter;
import io.leasehold.testkit.history.Operation;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// What is known of a call. It replaces any earlier state with the same id.
///
/// @param isVoid whether the call has failed and had no effect
public record CallState(long id, boolean isVoid, Operation call) {
    /// Its words, for another process. The name of the object must have no space.
    public String line() {
        return Stream.of(id, isVoid, call.client(), call.kind(), call.object(), call.argument(), call.second(), call.result(),
                call.invokedNanos(), call.returnedNanos()).map(Object::toString).collect(Collectors.joining(" "));
    }

    /// Reads a [#line].
    public static CallState parse(String line) {
        List<String> words = Splitter.on(' ').splitToList(line);
        long[] numbers = words.stream().skip(5).mapToLong(Long::parseLong).toArray();
        Operation call = new Operation(Integer.parseInt(words.get(2)), Operation.Kind.valueOf(words.get(3)), words.get(4), numbers[0],
                numbers[1], numbers[2], numbers[3], numbers[4]);
        return new CallState(Long.parseLong(words.get(0)), Boolean.parseBoolean(words.get(1)), call);
    }
}
