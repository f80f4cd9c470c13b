package io.leasehold.benchmarks.worker;

import io.leasehold.benchmarks.report.Measured;
import io.leasehold.benchmarks.subject.SessionClient;
import io.leasehold.benchmarks.workload.RecordQueries;
import io.leasehold.examples.faas.Access;
import io.leasehold.examples.faas.Thumbnails;
import io.leasehold.examples.payroll.Employee;
import io.leasehold.examples.payroll.Hiring;
import io.leasehold.lease.Session;
import java.awt.image.BufferedImage;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.SplittableRandom;
import javax.imageio.ImageIO;

/// Passes requests through the functions of a serverless application, on one thread, for some time.
public record RunApplication(Application application, Path path, long nanos) implements Task<Measured> {
    private static final int EDGE_PIXELS = 256;
    private static final int LINK_BYTES = 512 << 10;

    /// The examples `faas` and `payroll`, and [RecordQueries].
    public enum Application { THUMBNAIL, PAYROLL, QUERIES }

    /// How the functions reach their memory.
    public enum Path { UNPROTECTED, LEASED, LEASED_ONE_BY_ONE, BY_CALLS }

    @Override
    public Measured perform(Workbench workbench) throws Exception {
        Runnable request = workbench.keep(application + " " + path, () -> prepare(workbench.client(SessionClient.class).session()));
        return Measured.repeat(request, 1, nanos);
    }

    private Runnable prepare(Session session) throws IOException {
        Access access = switch (path) {
            case UNPROTECTED -> Access.unprotected(session);
            case LEASED -> Access.leasedTogether(session);
            case LEASED_ONE_BY_ONE -> Access.leased(session);
            case BY_CALLS -> Access.byCalls(session);
        };
        if (application == Application.PAYROLL) {
            Hiring hiring = new Hiring(session, access);
            return () -> hiring.hire(new Employee("An employee", 1, 50_000));
        }
        if (application == Application.QUERIES) {
            return new RecordQueries(session, access, new SplittableRandom(1));
        }
        Thumbnails thumbnails = new Thumbnails(session, access, LINK_BYTES);
        byte[] picture = picture();
        return () -> thumbnails.run(picture);
    }

    private static byte[] picture() throws IOException {
        BufferedImage picture = new BufferedImage(EDGE_PIXELS, EDGE_PIXELS, BufferedImage.TYPE_INT_RGB);
        for (int y = 0; y < EDGE_PIXELS; y++) {
            for (int x = 0; x < EDGE_PIXELS; x++) {
                picture.setRGB(x, y, (x << 16) | (y << 8) | (x ^ y));
            }
        }
        ByteArrayOutputStream encoded = new ByteArrayOutputStream();
        ImageIO.write(picture, "png", encoded);
        return encoded.toByteArray();
    }
}
