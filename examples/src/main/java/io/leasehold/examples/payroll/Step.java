package io.leasehold.examples.payroll;

import static io.leasehold.examples.payroll.Workspace.Use.toIncrement;
import static io.leasehold.examples.payroll.Workspace.Use.toRead;
import static io.leasehold.examples.payroll.Workspace.Use.toWrite;
import static io.leasehold.lease.AccessRight.ATOMIC;
import static io.leasehold.lease.AccessRight.READ;
import static io.leasehold.lease.AccessRight.WRITE;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.collect.ImmutableMap;
import com.google.common.primitives.Ints;
import io.leasehold.examples.payroll.Workspace.Opened;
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
            try (Opened opened = memory.open(toRead(Area.REQUEST), toWrite(Area.CHECKED, 0, Employee.BYTES))) {
                Employee employee = Employee.decode(opened.read(Area.REQUEST), 0);
                if (employee.name().isBlank() || employee.name().chars().anyMatch(Character::isISOControl)) {
                    throw new IllegalArgumentException("the name must not be blank or contain control characters");
                }
                if (employee.department() < 1 || employee.salary() < 1) {
                    throw new IllegalArgumentException("the department and the salary must be at least 1");
                }
                opened.write(Area.CHECKED, employee.encode());
            }
        }
    },
    ALLOCATE(ImmutableMap.of(Area.COUNTER, ATOMIC, Area.SLOT, WRITE)) {
        @Override
        void run(Workspace memory) {
            try (Opened opened = memory.open(toIncrement(Area.COUNTER), toWrite(Area.SLOT, 0, Integer.BYTES))) {
                opened.write(Area.SLOT, Ints.toByteArray(Math.floorMod(opened.increment(Area.COUNTER), Hiring.RECORDS)));
            }
        }
    },
    STORE(ImmutableMap.of(Area.CHECKED, READ, Area.SLOT, READ, Area.RECORDS, WRITE)) {
        @Override
        void run(Workspace memory) {
            try (Opened opened = memory.open(toRead(Area.SLOT), toRead(Area.CHECKED))) {
                // Only now does it know which record to lease.
                memory.write(Area.RECORDS, Ints.fromByteArray(opened.read(Area.SLOT)) * Employee.BYTES, opened.read(Area.CHECKED));
            }
        }
    },
    SCAN(ImmutableMap.of(Area.CHECKED, READ, Area.RECORDS, READ, Area.SUMMARY, WRITE)) {
        @Override
        void run(Workspace memory) {
            try (Opened opened = memory.open(toRead(Area.CHECKED), toRead(Area.RECORDS), toWrite(Area.SUMMARY, 0, Area.SUMMARY.bytes()))) {
                int department = Employee.decode(opened.read(Area.CHECKED), 0).department();
                byte[] records = opened.read(Area.RECORDS);
                LongSummaryStatistics salaries = IntStream.range(0, Hiring.RECORDS).mapToObj(slot -> Employee.decode(records, slot))
                        .filter(employee -> employee.department() == department).mapToLong(Employee::salary).summaryStatistics();
                opened.write(Area.SUMMARY,
                        ByteBuffer.allocate(Area.SUMMARY.bytes()).putLong(salaries.getCount()).putLong(salaries.getSum()).array());
            }
        }
    },
    RESPOND(ImmutableMap.of(Area.CHECKED, READ, Area.SUMMARY, READ, Area.RESPONSE, WRITE)) {
        @Override
        void run(Workspace memory) {
            try (Opened opened = memory.open(toRead(Area.CHECKED), toRead(Area.SUMMARY))) {
                Employee employee = Employee.decode(opened.read(Area.CHECKED), 0);
                ByteBuffer summary = ByteBuffer.wrap(opened.read(Area.SUMMARY));
                long count = summary.getLong();
                byte[] text = String.format(Locale.ROOT, "%s joins department %d: %d on its payroll, at %,d on average", employee.name(),
                        employee.department(), count, summary.getLong() / count).getBytes(UTF_8);
                memory.write(Area.RESPONSE, 0, ByteBuffer.allocate(Integer.BYTES + text.length).putInt(text.length).put(text).array());
            }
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
