-- Builds a heap of arg[1] MiB from tables, strings, closures and coroutines, and then uses all of it.
local bytes = tonumber(arg[1]) * 1024 * 1024
print(arg[-1], #arg, select("#", ...), ...)
local records, count = {}, bytes // 700
for i = 1, count do
  local total = i
  local record = setmetatable({id = i, name = ("record %d "):format(i) .. ("x"):rep(i % 400), tags = {}}, {__index = {kind = i % 7}})
  for j = 1, i % 9 do record.tags[j] = i * j end
  record.add = function(n) total = total + n; return total end
  if i % 50 == 0 then
    record.steps = coroutine.wrap(function() for n = 1, math.huge do coroutine.yield(n * i) end end)
    record.steps()
  end
  records[i] = record
end
collectgarbage()
print("the heap is large enough:", collectgarbage("count") * 1024 >= bytes)

local sum, failures = 0, 0
local function visit(record)
  sum = (sum * 31 + record.add(1) + #record.name + record.name:byte(-1) + #record.tags + record.kind) % 1000000007
  if record.steps then sum = sum + record.steps() end
  local ok, problem = pcall(function() if record.id % 11 == 0 then error({id = record.id}) end return record.missing.field end)
  assert(not ok)
  failures = failures + (type(problem) == "table" and problem.id or #problem)
end
for i = count, 1, -1 do visit(records[i]) end
for i = 1, 2000 do visit(records[i * 7919 % count + 1]) end
print(sum, failures)

local names = {}
for i = 1, count, 10 do names[#names + 1] = records[i].name end
local text = table.concat(names, "\n")
print(#text, select(2, text:gsub("record %d+", string.upper)), text:sub(-30), utf8.char(228, 8364), 1 / 3, 2 ^ 63)
do local guard <close> = setmetatable({}, {__close = function() print("closed") end}) end
print(pcall(string.rep, "x", 1 << 62))
print(select(2, pcall(function() local function deep() return tostring(setmetatable({}, {__tostring = deep})) end deep() end)))
warn("@on")
warn("a ", "warning")
last = setmetatable({}, {__gc = function() print("finalised") end})
