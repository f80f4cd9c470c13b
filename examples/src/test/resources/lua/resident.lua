-- Grows a heap to arg[1] MiB, and prints the most KiB that the kernel counted in the mapping under userfaultfd.
local function resident()
  local rss
  for line in io.lines("/proc/self/smaps") do
    rss = line:match("^Rss: +(%d+)") or rss
    if line:find("^VmFlags:.* um") then return tonumber(rss) end
  end
  error("no mapping is under userfaultfd")
end
local kept, most = {}, 0
for step = 1, 10 do
  while collectgarbage("count") < step * arg[1] * 102.4 do kept[#kept + 1] = {("x"):rep(500) .. #kept} end
  most = math.max(most, resident())
  collectgarbage()
  most = math.max(most, resident())
end
print(most)
