package io.leasehold.examples.lua;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;

import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.function.IntConsumer;

/// Runs one script in liblua as the program `lua5.4` would. Not thread-safe.
///
/// Lua raises errors by `longjmp`, which must not cross a Java frame. So whatever may raise one is written in Lua and runs under
/// `lua_pcall`, and no upcall calls back into Lua.
final class Interpreter {
    private static final String PROGRAM = "lua5.4";
    private static final int ALL_RESULTS = -1;
    // Places on Lua's stack.
    private static final int PREPARE = 1;
    private static final int XPCALL = 2;
    private static final int TOP = -1;
    /// Sets the state up, and returns `prepare`. That gives the arguments of `xpcall` for LUA_INIT in step 1, and for the script in step 2.
    private static final String PRELUDE = """
            local program, script = ...
            local error, load, loadfile, rawget, type = error, load, loadfile, rawget, type
            local getenv, getmetatable, traceback, unpack = os.getenv, debug.getmetatable, debug.traceback, table.unpack
            arg = {[-1] = program, [0] = script, select(3, ...)}
            os.setlocale("C") -- The JVM has set the user's locale.
            collectgarbage("generational")

            local function describe(problem)
              if type(problem) ~= "string" and type(problem) ~= "number" then
                local meta = getmetatable(problem)
                local convert = meta and rawget(meta, "__tostring")
                local text = convert and convert(problem)
                if type(text) == "string" then return text end
                problem = "(error object is a " .. type(problem) .. " value)"
              end
              return (traceback(problem, 2))
            end

            local function loaded(chunk, problem) return chunk or error(problem, 0) end

            return function(step)
              if step == 2 then
                local chunk = loaded(loadfile(script ~= "-" and script or nil))
                if type(arg) ~= "table" then error("'arg' is not a table", 0) end
                return chunk, describe, unpack(arg)
              end
              local name = getenv("LUA_INIT_5_4") and "LUA_INIT_5_4" or "LUA_INIT"
              local code = getenv(name) or ""
              return code:sub(1, 1) == "@" and loaded(loadfile(code:sub(2))) or loaded(load(code, "=" .. name)), describe
            end
            """;

    private final C c;
    private final SharedLibrary lua;
    private final long state;
    private boolean warns;
    private boolean isInWarning;

    /// @param exit ends the process with a status
    Interpreter(C c, Heap heap, FastPaths fastPaths, IntConsumer exit) {
        this.c = c;
        lua = new SharedLibrary(c, "liblua5.4.so.0");
        lua.redirect(new BouncedCalls(c, exit).all(fastPaths));
        long allocator = fastPaths.allocator(c.upcall((_, block, oldSize, newSize) -> heap.reallocate(block, oldSize, newSize)));
        state = c.call(lua.function("lua_newstate"), allocator, heap.stacks());
        if (state == 0) {
            throw new IllegalStateException("cannot create state: not enough memory");
        }
        // Only the calls that set the state up are unprotected, and they fail only for lack of memory.
        call("lua_atpanic", c.upcall((_, _, _, _) -> {
            throw new IllegalStateException("not enough memory");
        }));
        call("lua_setwarnf", c.upcall((_, piece, continues, _) -> warn(piece, (int) continues != 0)), 0);
    }

    private long call(String function, long... arguments) {
        long[] all = new long[arguments.length + 1];
        all[0] = state;
        System.arraycopy(arguments, 0, all, 1, arguments.length);
        return c.call(lua.function(function), all);
    }

    /// Runs the script, which is the first of `arguments`, and closes the state. Returns the exit status.
    int run(List<String> arguments) {
        try (Arena arena = Arena.ofConfined()) {
            call("luaL_openlibs");
            call("luaL_loadbufferx", C.string(arena, PRELUDE), PRELUDE.length(), C.string(arena, "=" + PROGRAM), 0);
            call("luaL_checkstack", arguments.size() + 1L, 0);
            call("lua_pushstring", C.string(arena, PROGRAM));
            arguments.forEach(argument -> call("lua_pushstring", C.string(arena, argument)));
            boolean isOk = protectedCall(arguments.size() + 1, 1);
            if (isOk) {
                // As a closure, xpcall has no global name. A traceback then ends in "[C]: in ?", as that of lua5.4 does.
                call("lua_getglobal", C.string(arena, "xpcall"));
                call("lua_pushcclosure", call("lua_tocfunction", TOP), 1);
                isOk = runStep(1) && runStep(2);
            }
            if (!isOk) {
                long message = call("lua_tolstring", TOP, 0);
                printError(C.string(arena, PROGRAM + ": "), message == 0 ? C.string(arena, "(null)") : message, C.string(arena, "\n"));
            }
            call("lua_close");
            return isOk ? 0 : 1;
        }
    }

    /// After a failure, the message is on top of the stack.
    private boolean runStep(int step) {
        call("lua_settop", XPCALL);
        call("lua_pushvalue", XPCALL);
        call("lua_pushvalue", PREPARE);
        call("lua_pushinteger", step);
        return protectedCall(1, ALL_RESULTS) && protectedCall((int) call("lua_gettop") - XPCALL - 1, 2)
                && (int) call("lua_toboolean", TOP - 1) != 0;
    }

    private boolean protectedCall(int arguments, int results) {
        return (int) call("lua_pcallk", arguments, results, 0, 0, 0) == 0;
    }

    private long warn(long piece, boolean continues) {
        try (Arena arena = Arena.ofConfined()) {
            MemorySegment copy = c.copyString(arena, piece);
            if (!isInWarning && !continues && copy.get(JAVA_BYTE, 0) == '@') {
                String control = copy.getString(0, StandardCharsets.ISO_8859_1);
                warns = control.equals("@on") || (warns && !control.equals("@off"));
            } else if (warns) {
                printError(C.string(arena, isInWarning ? "" : "Lua warning: "), piece, C.string(arena, continues ? "" : "\n"));
                isInWarning = continues;
            }
        }
        return 0;
    }

    private void printError(long... strings) {
        try (Arena arena = Arena.ofConfined()) {
            for (long string : strings) {
                c.call(C.function("fputs"), c.copyString(arena, string).address(), C.word(C.function("stderr")));
            }
        }
    }
}
