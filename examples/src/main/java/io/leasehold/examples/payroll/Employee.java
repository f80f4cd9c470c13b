package io.leasehold.examples.payroll;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;

/// One record of 64 bytes: `salary:i32`, `department:i32`, `length:u8` and the name in UTF-8. A record of zeros is a free slot.
public record Employee(String name, int department, int salary) {
    static final int BYTES = 64;
    static final int NAME_BYTES_MAX = BYTES - 2 * Integer.BYTES - 1;

    /// @throws IllegalArgumentException if the name does not fit
    byte[] encode() {
        byte[] text = name.getBytes(UTF_8);
        if (text.length > NAME_BYTES_MAX) {
            throw new IllegalArgumentException("the name has " + text.length + " bytes, and a record holds " + NAME_BYTES_MAX);
        }
        return ByteBuffer.allocate(BYTES).putInt(salary).putInt(department).put((byte) text.length).put(text).array();
    }

    static Employee decode(byte[] records, int index) {
        ByteBuffer bytes = ByteBuffer.wrap(records, index * BYTES, BYTES);
        int salary = bytes.getInt();
        int department = bytes.getInt();
        int length = Math.min(Byte.toUnsignedInt(bytes.get()), NAME_BYTES_MAX);
        return new Employee(new String(records, bytes.position(), length, UTF_8), department, salary);
    }
}
