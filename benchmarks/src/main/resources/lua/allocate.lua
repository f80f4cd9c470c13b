-- Little but allocation: trees, strings, closures and growing arrays. It prints a line when it starts, and its result when it ends.
local repeats = tonumber(arg[1])
print("started")
local function tree(depth) return depth == 0 and {} or {tree(depth - 1), tree(depth - 1)} end
local function count(node) return 1 + (node[1] and count(node[1]) + count(node[2]) or 0) end
local kept, sum = tree(12), 0
for round = 1, repeats do
  for _ = 1, 8 do sum = sum + count(tree(10)) end
  local words = {}
  for i = 1, 3000 do
    local word = "word " .. round .. " " .. i
    words[#words + 1] = function() return #word end
  end
  for i = 1, 1000 do
    local list = {}
    for j = 1, 12 do list[j] = words[i + j]() end
    sum = sum + #list
  end
end
print(sum + count(kept))
