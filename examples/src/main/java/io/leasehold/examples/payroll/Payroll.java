package io.leasehold.examples.payroll;

import java.io.PrintWriter;
import java.util.concurrent.Callable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Option;

/// Five functions add a record to a table in leased memory and report on the table. [Step] has the functions and their rights.
@Command(name = "bin/leasehold example payroll", showDefaultValues = true,
        description = "Adds an employee to 100 made-up ones, through five functions that each have only the rights of their stage.")
public final class Payroll implements Callable<Integer> {
    private static final int MADE_UP = 100;
    private static final int DEPARTMENTS = 4;

    @Option(names = "--name", paramLabel = "TEXT", description = "up to " + Employee.NAME_BYTES_MAX + " bytes")
    private String name = "The new employee";

    @Option(names = "--department", paramLabel = "N", description = "the made-up employees are in 1 to " + DEPARTMENTS)
    private int department = 1;

    @Option(names = "--salary", paramLabel = "N", description = "at least 1")
    private int salary = 60_000;

    @Option(names = {"-h", "--help"}, usageHelp = true, description = "shows this text")
    @SuppressWarnings("UnusedVariable") // picocli reads it.
    private boolean wantsHelp;

    private final PrintWriter out;
    private final PrintWriter err;

    private Payroll(PrintWriter out, PrintWriter err) {
        this.out = out;
        this.err = err;
    }

    /// Exits with 0, or with 2 if the record is refused.
    public static void main(String[] arguments) {
        System.exit(run(new PrintWriter(System.out, true, System.out.charset()), new PrintWriter(System.err, true, System.err.charset()),
                arguments));
    }

    static int run(PrintWriter out, PrintWriter err, String... arguments) {
        return new CommandLine(new Payroll(out, err)).setExpandAtFiles(false).setOut(out).setErr(err).execute(arguments);
    }

    @Override
    public Integer call() {
        try (Office office = new Office()) {
            for (int number = 0; number < MADE_UP; number++) {
                office.hiring().hire(new Employee("Employee " + number, 1 + number % DEPARTMENTS, 40_000 + 100 * number));
            }
            out.println(office.hire(new Employee(name, department, salary)));
            return ExitCode.OK;
        } catch (IllegalArgumentException e) {
            err.println("payroll: " + e.getMessage());
            return ExitCode.USAGE;
        }
    }
}
