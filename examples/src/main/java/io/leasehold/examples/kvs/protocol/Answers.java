package io.leasehold.examples.kvs.protocol;

/// The lines of the protocol that a server answers with, as memcached words them.
public final class Answers {
    public static final String STORED = "STORED";
    public static final String NOT_STORED = "NOT_STORED";
    public static final String EXISTS = "EXISTS";
    public static final String NOT_FOUND = "NOT_FOUND";
    public static final String DELETED = "DELETED";
    public static final String TOUCHED = "TOUCHED";
    public static final String OK = "OK";
    public static final String END = "END";
    public static final String ERROR = "ERROR";
    public static final String RESET = "RESET";
    static final String BAD_LINE = "CLIENT_ERROR bad command line format";
    static final String BAD_DATA = "CLIENT_ERROR bad data chunk";
    static final String BAD_DELTA = "CLIENT_ERROR invalid numeric delta argument";
    static final String BAD_EXPIRY = "CLIENT_ERROR invalid exptime argument";
    static final String BAD_DELETE = "CLIENT_ERROR bad command line format.  Usage: delete <key> [noreply]";
    public static final String NOT_A_NUMBER = "CLIENT_ERROR cannot increment or decrement non-numeric value";
    public static final String LONG_LINE = "CLIENT_ERROR line too long";
    public static final String BINARY = "CLIENT_ERROR this server speaks the text protocol only";
    public static final String TOO_LARGE = "SERVER_ERROR object too large for cache";
    static final String NO_ROOM = "SERVER_ERROR out of memory storing object";
    public static final String NO_ROOM_TO_READ = "SERVER_ERROR out of memory reading objects: too many requests at once";
    public static final String TOO_MANY_CONNECTIONS = "ERROR Too many open connections";

    private Answers() {
    }
}
