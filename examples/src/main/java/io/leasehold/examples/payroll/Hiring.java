package io.leasehold.examples.payroll;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.collect.Maps;
import com.google.common.primitives.Ints;
import io.leasehold.examples.faas.Access;
import io.leasehold.lease.RemoteAddress;
import io.leasehold.lease.Session;
import java.util.EnumSet;
import java.util.Map;
import java.util.function.Consumer;

/// Creates the areas, and passes one request at a time through the five functions. Not thread-safe.
public final class Hiring {
    /// The table keeps so many of the latest records.
    public static final int RECORDS = 512;

    private final Workspace own;

    /// @param access that of the caller, who writes the request and reads the response
    public Hiring(Session session, Access access) {
        Map<Area, RemoteAddress> addresses =
                Maps.toMap(EnumSet.allOf(Area.class), area -> session.openOrCreate(area.memoryName(), area.bytes()).address());
        own = new Workspace(addresses, access);
    }

    /// Runs all functions with the caller's access, and returns the response.
    ///
    /// @throws IllegalArgumentException if the record is refused; nothing is stored then
    public String hire(Employee employee) {
        return hire(employee, step -> step.run(own));
    }

    String hire(Employee employee, Consumer<Step> invoker) {
        own.write(Area.REQUEST, 0, employee.encode());
        EnumSet.allOf(Step.class).forEach(invoker);
        byte[] response = own.read(Area.RESPONSE);
        return new String(response, Integer.BYTES, Ints.fromByteArray(response), UTF_8);
    }

    Workspace seenThrough(Access access) {
        return new Workspace(own.addresses(), access);
    }
}
