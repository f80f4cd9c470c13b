package io.leasehold.examples.lua;

import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.HexFormat;
import java.util.stream.Collectors;

/// Two short routines in x86-64 machine code, which spare the most frequent calls an upcall. Each falls back to the upcall for all
/// other cases, so other processors simply use that throughout.
final class FastPaths {
    /// `lua_Alloc(rdi = stacks, rsi = block, rdx = old size, rcx = new size)` on the stacks that [Heap] describes. It checks both stacks
    /// before it changes either.
    private static final String ALLOCATE = """
            31 c0                |       xor    eax, eax
            48 85 f6             |       test   rsi, rsi
            74 1e                |       je     take
            48 81 fa 00 04 00 00 |       cmp    rdx, 1024
            77 71                |       ja     slow
            4c 8d 42 0f          |       lea    r8, [rdx+15]
            49 83 e0 f0          |       and    r8, -16
            4e 8d 04 47          |       lea    r8, [rdi+r8*2]        # the stack of the old size
            4d 8b 08             |       mov    r9, [r8]
            4d 3b 48 10          |       cmp    r9, [r8+16]           # is it full?
            74 5c                |       je     slow
            48 85 c9             | take: test   rcx, rcx
            74 47                |       je     give
            48 81 f9 00 04 00 00 |       cmp    rcx, 1024
            77 4e                |       ja     slow
            4c 8d 51 0f          |       lea    r10, [rcx+15]
            49 83 e2 f0          |       and    r10, -16
            4e 8d 14 57          |       lea    r10, [rdi+r10*2]      # the stack of the new size
            4d 8b 1a             |       mov    r11, [r10]
            4d 3b 5a 08          |       cmp    r11, [r10+8]          # is it empty?
            74 39                |       je     slow
            49 8b 43 f8          |       mov    rax, [r11-8]          # pop the new block
            49 83 2a 08          |       sub    qword ptr [r10], 8
            48 85 f6             |       test   rsi, rsi
            74 2b                |       je     done
            48 39 d1             |       cmp    rcx, rdx
            48 0f 47 ca          |       cmova  rcx, rdx              # copy the smaller size, in units of 16 bytes
            48 ff c9             |       dec    rcx
            48 83 e1 f0          |       and    rcx, -16
            0f 10 04 0e          | copy: movups xmm0, [rsi+rcx]
            0f 11 04 08          |       movups [rax+rcx], xmm0
            48 83 e9 10          |       sub    rcx, 16
            79 f2                |       jns    copy
            48 85 f6             | give: test   rsi, rsi
            74 0a                |       je     done
            4d 8b 08             |       mov    r9, [r8]
            49 89 31             |       mov    [r9], rsi             # push the old block
            49 83 00 08          |       add    qword ptr [r8], 8
            c3                   | done: ret
            ff 25 00 00 00 00    | slow: jmp    [rip]                 # the upcall's address follows
            """;

    /// `fread` or `fwrite(rdi = data, rsi = size, rdx = count, rcx = FILE)`. If the stream's buffer can serve the call, libc only copies.
    @SuppressWarnings("InlineFormatString") // It is a listing.
    private static final String BUFFERED = """
            49 89 f0             |       mov    r8, rsi
            4c 0f af c2          |       imul   r8, rdx
            48 8b 41 %02x        |       mov    rax, [rcx+end]
            48 2b 41 %02x        |       sub    rax, [rcx+position]
            4c 39 c0             |       cmp    rax, r8
            7e 06                |       jle    slow
            ff 25 06 00 00 00    |       jmp    [rip+6]               # the addresses of libc's function
            ff 25 08 00 00 00    | slow: jmp    [rip+8]               # and of the upcall follow
            """;

    /// The offsets of `_IO_read_ptr` and `_IO_write_ptr` in glibc's `FILE`. Each end follows its pointer. They are part of the ABI,
    /// since `getc_unlocked` and `putc_unlocked` are inlined into programs.
    static final int READ_POSITION = 8;
    static final int WRITE_POSITION = 40;

    private static final int PAGE_BYTES = 4096;
    private static final int PROT_READ_WRITE = 3;
    private static final int PROT_READ_EXECUTE = 5;
    private static final int MAP_PRIVATE_ANONYMOUS = 0x22;

    private final C c;
    private final boolean isEnabled;

    FastPaths(C c, boolean isWanted) {
        this.c = c;
        isEnabled = isWanted && System.getProperty("os.arch").equals("amd64");
    }

    long allocator(long upcall) {
        return isEnabled ? install(ALLOCATE, upcall) : upcall;
    }

    long buffered(int position, long function, long upcall) {
        return isEnabled ? install(BUFFERED.formatted(position + Long.BYTES, position), function, upcall) : upcall;
    }

    private long install(String listing, long... addresses) {
        String hex = listing.lines().map(line -> line.substring(0, line.indexOf('|')).replace(" ", "")).collect(Collectors.joining());
        long page = c.call(C.function("mmap"), 0, PAGE_BYTES, PROT_READ_WRITE, MAP_PRIVATE_ANONYMOUS, -1, 0);
        if (page != -1) {
            MemorySegment memory = C.memory(page, PAGE_BYTES);
            ByteBuffer code = memory.asByteBuffer().order(ByteOrder.LITTLE_ENDIAN).put(HexFormat.of().parseHex(hex));
            for (long address : addresses) {
                code.putLong(address);
            }
        }
        if (page == -1 || (int) c.call(C.function("mprotect"), page, PAGE_BYTES, PROT_READ_EXECUTE) != 0) {
            throw new UnsupportedOperationException("cannot map executable memory (errno " + c.lastError() + "); try --no-fast-paths");
        }
        return page;
    }
}
