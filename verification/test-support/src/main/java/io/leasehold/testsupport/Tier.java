package io.leasehold.testsupport;

/// How much a run of the tests does. The system property `leasehold.tier` is `quick` or `long`; without it, tests run at their full counts.
public final class Tier {
    /// The seed of a quick run; the system property `leasehold.seed` sets another.
    public static final long QUICK_SEED = Long.getLong("leasehold.seed", 7471);

    static final String PROPERTY = "leasehold.tier";
    static final String NAME = System.getProperty(PROPERTY, "long");

    private Tier() {
    }

    /// Whether tests run at small counts and from a fixed seed.
    public static boolean isQuick() {
        return switch (NAME) {
            case "quick" -> true;
            case "long" -> false;
            default -> throw new IllegalArgumentException(PROPERTY + " is '" + NAME + "', and must be quick or long");
        };
    }

    /// Returns the count, duration or list of cases for the tier of this run.
    public static <T> T of(T quick, T full) {
        return isQuick() ? quick : full;
    }
}
