-- Arithmetic, calls and table accesses on data that is allocated once. It prints a line when it starts, and its result when it ends.
local repeats = tonumber(arg[1])
print("started")
local function fib(n) return n < 2 and n or fib(n - 1) + fib(n - 2) end
local composite, sum = {}, 0
for _ = 1, repeats do
  for i = 1, 100000 do composite[i] = false end
  for i = 2, 100000 do
    if not composite[i] then
      sum = sum + math.floor(math.sqrt(i))
      for multiple = 2 * i, 100000, i do composite[multiple] = true end
    end
  end
  sum = sum + fib(23)
end
print(sum)
