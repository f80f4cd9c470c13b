-- File I/O on strings that have left the cache. arg[1] is the size of the large string in MiB.
local large = ("0123456789abcde\n"):rep(tonumber(arg[1]) * 65536)
local function evict() assert(not large:find("z", 1, true)) end
-- A name of over a page, so that libc's own look at it cannot make all of it resident.
local function long(name) return ("./"):rep(2000) .. name end
local paths = {data = long("data.txt"), moved = long("moved.txt"), chunk = long("chunk.lua"), missing = long("missing")}
local command = "echo " .. ("w"):rep(50000) .. " | wc -c"
local function short(result, message, code) return result, (message:gsub("%./", "")), code end

evict()
local file = assert(io.open(paths.data, "w"))
assert(file:write(large, 42, "\n"))
assert(file:close())
evict()
assert(os.rename(paths.data, paths.moved))
evict()
file = assert(io.open(paths.moved))
print(file:read(#large) == large, file:read("n"), file:seek("set"), #file:read("a"), file:read(1))
file:setvbuf("no")
file:seek("set", 16)
print(file:read(100000) == large:sub(1, 100000))
file:close()
local lines = 0
for line in io.lines(paths.moved) do lines = lines + #line end
print(lines)
evict()
print(os.remove(paths.moved))
evict()
print(short(os.remove(paths.missing)))
evict()
print(short(io.open(paths.missing)))
print(io.open("."):read(100000))
print(io.open("/dev/full", "w"):write(large))

evict()
local pipe = assert(io.popen(command))
print(pipe:read("a"), pipe:close())
evict()
print(os.execute(command .. "; exit 3"))
pipe = assert(io.popen("cksum", "w"))
assert(pipe:write(large))
print(pipe:close())

local source = "return #[[" .. large:sub(1, 300000) .. "]], ..."
for _, chunk in ipairs({source, string.dump(load(source))}) do
  assert(io.open(paths.chunk, "wb")):write(chunk):close()
  evict()
  print(assert(loadfile(paths.chunk))("loaded"))
end
package.path = long("?.lua")
evict()
print((require("chunk")))
print(short(package.loadlib(paths.missing, "f")))
os.remove(paths.chunk)

local message = large:sub(1, 20000)
evict()
io.stdout:write(message)
evict()
io.stderr:write(message)
