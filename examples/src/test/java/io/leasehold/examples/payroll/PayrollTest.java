package io.leasehold.examples.payroll;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.examples.faas.Access;
import io.leasehold.lease.AccessDeniedException;
import io.leasehold.lease.AccessRight;
import io.leasehold.lease.MemoryNode;
import io.leasehold.lease.NodeOptions;
import io.leasehold.lease.Session;
import io.leasehold.lease.SessionOptions;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
final class PayrollTest {
    private final StringWriter output = new StringWriter();

    private int run(String... arguments) {
        return Payroll.run(new PrintWriter(output), new PrintWriter(output), arguments);
    }

    @Test
    void theCommandReportsTheAverageOfTheDepartment() {
        assertThat(run("--name", "@Zoë %s", "--department", "2", "--salary", "70900")).isZero();
        // The 25 made-up employees of department 2 earn 44,900 on average.
        assertThat(output.toString().strip()).isEqualTo("@Zoë %s joins department 2: 26 on its payroll, at 45,900 on average");
        assertThat(run("--salary", "0")).isEqualTo(2);
        assertThat(output.toString()).contains("payroll: the department and the salary must be at least 1");
    }

    @Test
    void aRefusedRecordIsNotStored() {
        try (Office office = new Office()) {
            for (Employee wrong : List.of(new Employee(" ", 1, 5), new Employee("a\033[2J", 1, 5), new Employee("é".repeat(28), 1, 5),
                    new Employee("a", 1, -5), new Employee("a", 0, 5))) {
                assertThatThrownBy(() -> office.hire(wrong)).isInstanceOf(IllegalArgumentException.class);
            }
            assertThat(office.hire(new Employee("a".repeat(55), 1, Integer.MAX_VALUE)))
                    .endsWith("1 on its payroll, at 2,147,483,647 on average");
        }
    }

    @Test
    void aFunctionHasTheRightsOfItsStageAndNoOthers() {
        try (Office office = new Office()) {
            for (Step step : Step.values()) {
                office.withRightsOf(step, session -> {
                    Workspace memory = office.hiring().seenThrough(Access.leased(session));
                    for (Area area : Area.values()) {
                        for (AccessRight right : AccessRight.values()) {
                            assertThat(isAllowed(memory, area, right)).as("%s may %s %s", step, right, area)
                                    .isEqualTo(step.rights().get(area) == right);
                        }
                        assertThatThrownBy(() -> session.freeNamed(area.memoryName())).isInstanceOf(AccessDeniedException.class);
                    }
                    assertThatThrownBy(() -> session.allocate(64)).isInstanceOf(AccessDeniedException.class);
                });
            }
        }
    }

    private static boolean isAllowed(Workspace memory, Area area, AccessRight right) {
        try {
            switch (right) {
                case READ -> memory.read(area);
                case WRITE -> memory.write(area, 0, new byte[1]);
                case ATOMIC -> {
                    try (Workspace.Opened opened = memory.open(Workspace.Use.toIncrement(area))) {
                        opened.increment(area);
                    }
                }
            }
            return true;
        } catch (AccessDeniedException _) {
            return false;
        }
    }

    @Test
    void allAccessesShareATableOfTheLatestRecords() {
        try (MemoryNode node = MemoryNode.start(NodeOptions.ofMemory(16 << 20).allowingUnprotected());
                Session session = Session.connect(node.address().toString(), SessionOptions.defaults())) {
            Hiring unprotected = new Hiring(session, Access.unprotected(session));
            for (int i = 0; i < Hiring.RECORDS; i++) {
                unprotected.hire(new Employee("a", 1, 10));
            }
            assertThat(new Hiring(session, Access.byCalls(session)).hire(new Employee("b", 1, 522)))
                    .endsWith("512 on its payroll, at 11 on average");
            assertThat(new Hiring(session, Access.leased(session)).hire(new Employee("c", 1, 522)))
                    .endsWith("512 on its payroll, at 12 on average");
            Hiring together = new Hiring(session, Access.leasedTogether(session));
            long before = node.report().activity().grants();
            assertThat(together.hire(new Employee("d", 1, 522))).endsWith("512 on its payroll, at 13 on average");
            assertThat(node.report().activity().grants() - before).as("a lease for each operation").isEqualTo(15);
            assertThat(session.counts().leases()).as("kept for the next invocation").isZero();
        }
    }
}
