package io.leasehold.tools;

import com.google.common.primitives.Doubles;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/// Reads an option that counts seconds. It takes a bare number, and a time with a unit as the other options do.
final class SecondsConverter implements ITypeConverter<Double> {
    @Override
    public Double convert(String text) {
        Double bare = Doubles.tryParse(text);
        // Java reads the "d" of "1d" as the suffix of a number.
        return bare != null && !Character.isLetter(text.charAt(text.length() - 1)) ? bare : Commands.time(text).toMillis() / 1e3;
    }

    /// The same for an option without fractions.
    static final class Whole implements ITypeConverter<Integer> {
        @Override
        public Integer convert(String text) {
            double seconds = new SecondsConverter().convert(text);
            if (seconds != (int) seconds) {
                throw new TypeConversionException("'" + text + "' is no whole number of seconds, or too great");
            }
            return (int) seconds;
        }
    }
}
