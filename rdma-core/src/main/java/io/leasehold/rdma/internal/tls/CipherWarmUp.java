package io.leasehold.rdma.internal.tls;

import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.util.concurrent.atomic.AtomicBoolean;
import javax.crypto.Cipher;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.SecretKeySpec;

/// Has the JIT compile AES-GCM before a program's own methods fill the compiler's queue. Thread-safe.
///
/// Only code from the optimising compiler uses the processor's AES instructions. Until then a short record costs about twenty times as
/// much, and in a busy new JVM that can last for many seconds.
public final class CipherWarmUp {
    private static final System.Logger LOG = System.getLogger(CipherWarmUp.class.getName());
    /// Well above the number of calls after which HotSpot optimises a method.
    private static final int RECORDS = 30_000;
    private static final int RECORD_BYTES_MAX = 256;
    private static final int HEADER_BYTES = 5;
    private static final int KEY_BYTES = 32;
    private static final int NONCE_BYTES = 12;
    private static final int TAG_BYTES = 16;
    private static final AtomicBoolean HAS_STARTED = new AtomicBoolean();

    private CipherWarmUp() {
    }

    /// Starts a background thread, once in a process.
    public static void start() {
        if (!HAS_STARTED.getAndSet(true)) {
            Thread.ofPlatform().daemon().name("leasehold-cipher-warm-up").start(CipherWarmUp::run);
        }
    }

    /// Works in place on records of several lengths, as the JDK's TLS does, so that the compiled code covers the same branches.
    private static void run() {
        SecretKeySpec key = new SecretKeySpec(new byte[KEY_BYTES], "AES");
        ByteBuffer nonce = ByteBuffer.allocate(NONCE_BYTES);
        ByteBuffer bytes = ByteBuffer.allocate(HEADER_BYTES + RECORD_BYTES_MAX + TAG_BYTES);
        try {
            Cipher cipher = Cipher.getInstance("AES/GCM/NoPadding");
            for (int number = 0; number < RECORDS; number++) {
                GCMParameterSpec parameters = new GCMParameterSpec(TAG_BYTES * Byte.SIZE, nonce.putInt(0, number).array());
                int end = HEADER_BYTES + 1 + number % RECORD_BYTES_MAX;
                cipher.init(Cipher.ENCRYPT_MODE, key, parameters);
                transform(cipher, bytes, end);
                cipher.init(Cipher.DECRYPT_MODE, key, parameters);
                transform(cipher, bytes, end + TAG_BYTES);
            }
        } catch (GeneralSecurityException e) {
            LOG.log(System.Logger.Level.DEBUG, "the cipher stays cold", e);
        }
    }

    private static void transform(Cipher cipher, ByteBuffer bytes, int end) throws GeneralSecurityException {
        cipher.updateAAD(new byte[HEADER_BYTES]);
        bytes.clear().position(HEADER_BYTES);
        cipher.doFinal(bytes.duplicate().limit(end), bytes);
    }
}
