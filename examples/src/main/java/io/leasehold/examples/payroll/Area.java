package io.leasehold.examples.payroll;

import java.util.Locale;

/// The named memory that the functions work on. The node's policy gives rights by name, so each area has rights of its own.
enum Area {
    /// The record as the caller sent it.
    REQUEST(Employee.BYTES),
    /// The record once it has been checked.
    CHECKED(Employee.BYTES),
    /// How many slots have ever been allocated.
    COUNTER(Long.BYTES),
    /// The slot of the request.
    SLOT(Long.BYTES),
    RECORDS(Hiring.RECORDS * Employee.BYTES),
    /// The number of employees in the request's department, and the sum of their salaries.
    SUMMARY(2 * Long.BYTES),
    /// A length, and the text for the caller.
    RESPONSE(256);

    private final int bytes;

    Area(int bytes) {
        this.bytes = bytes;
    }

    int bytes() {
        return bytes;
    }

    String memoryName() {
        return "payroll." + name().toLowerCase(Locale.ROOT);
    }
}
