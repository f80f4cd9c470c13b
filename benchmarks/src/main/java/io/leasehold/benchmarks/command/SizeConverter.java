package io.leasehold.benchmarks.command;

import io.leasehold.rdma.text.ByteSize;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/// Lets an option that counts bytes take a unit, as in `4k`.
final class SizeConverter implements ITypeConverter<Integer> {
    @Override
    public Integer convert(String text) {
        try {
            return (int) ByteSize.parse(text, Integer.MAX_VALUE);
        } catch (IllegalArgumentException e) {
            throw new TypeConversionException(e.getMessage());
        }
    }
}
