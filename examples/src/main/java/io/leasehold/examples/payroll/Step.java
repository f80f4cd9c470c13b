package io.leasehold.examples.payroll;

import static io.leasehold.lease.AccessRight.ATOMIC;
import static io.leasehold.lease.AccessRight.READ;
import static io.leasehold.lease.AccessRight.WRITE;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.collect.ImmutableMap;
import com.google.common.primitives.Ints;
import io.leasehold.lease.AccessRight;
import java.nio.ByteBuffer;
import java.util.Locale;
import java.util.LongSummaryStatistics;
import java.util.stream.IntStream;

/// The five functions in their order, each with the rights that it needs.
enum Step {
    CHECK(ImmutableMap.of(Area.REQUEST, READ, Area.CHECKED, WRITE)) {
        @Override
        void run(Workspace memory) {
            Employee employee = Employee.decode(memory.read(Area.REQUEST), 0);
            if (employee.name().isBlank() || employee.name().chars().anyMatch(Character::isISOControl)) {
                throw new IllegalArgumentException("the name must not be blank or contain control characters");
            }
            if (employee.department() < 1 || employee.salary() < 1) {
                throw new IllegalArgumentException("the department and the salary must be at least 1");
            }
            memory.write(Area.CHECKED, 0, employee.encode());
        }
    },
    ALLOCATE(ImmutableMap.of(Area.COUNTER, ATOMIC, Area.SLOT, WRITE)) {
        @Override
        void run(Workspace memory) {
            memory.write(Area.SLOT, 0, Ints.toByteArray(Math.floorMod(memory.increment(Area.COUNTER), Hiring.RECORDS)));
        }
    },
    STORE(ImmutableMap.of(Area.CHECKED, READ, Area.SLOT, READ, Area.RECORDS, WRITE)) {
        @Override
        void run(Workspace memory) {
            memory.write(Area.RECORDS, Ints.fromByteArray(memory.read(Area.SLOT)) * Employee.BYTES, memory.read(Area.CHECKED));
        }
    },
    SCAN(ImmutableMap.of(Area.CHECKED, READ, Area.RECORDS, READ, Area.SUMMARY, WRITE)) {
        @Override
        void run(Workspace memory) {
            int department = Employee.decode(memory.read(Area.CHECKED), 0).department();
            byte[] records = memory.read(Area.RECORDS);
            LongSummaryStatistics salaries = IntStream.range(0, Hiring.RECORDS).mapToObj(slot -> Employee.decode(records, slot))
                    .filter(employee -> employee.department() == department).mapToLong(Employee::salary).summaryStatistics();
            memory.write(Area.SUMMARY, 0,
                    ByteBuffer.allocate(Area.SUMMARY.bytes()).putLong(salaries.getCount()).putLong(salaries.getSum()).array());
        }
    },
    RESPOND(ImmutableMap.of(Area.CHECKED, READ, Area.SUMMARY, READ, Area.RESPONSE, WRITE)) {
        @Override
        void run(Workspace memory) {
            Employee employee = Employee.decode(memory.read(Area.CHECKED), 0);
            ByteBuffer summary = ByteBuffer.wrap(memory.read(Area.SUMMARY));
            long count = summary.getLong();
            byte[] text = String.format(Locale.ROOT, "%s joins department %d: %d on its payroll, at %,d on average", employee.name(),
                    employee.department(), count, summary.getLong() / count).getBytes(UTF_8);
            memory.write(Area.RESPONSE, 0, ByteBuffer.allocate(Integer.BYTES + text.length).putInt(text.length).put(text).array());
        }
    };

    private final ImmutableMap<Area, AccessRight> rights;

    Step(ImmutableMap<Area, AccessRight> rights) {
        this.rights = rights;
    }

    ImmutableMap<Area, AccessRight> rights() {
        return rights;
    }

    abstract void run(Workspace memory);
}
