-- Sets keys in their order, each only if it has the expected value. A missing key has the empty value.
-- ARGV: the lifetime in ms; `stop` or `skip` for a key with another value; then for each key the expected value or `*`, and the new one.
-- Returns the number of keys before the one at which it has stopped.
for n, key in ipairs(KEYS) do
  local expected = ARGV[2 * n + 1]
  if expected == '*' or expected == (redis.call('GET', key) or '') then
    redis.call('SET', key, ARGV[2 * n + 2], 'PX', ARGV[1])
  elseif ARGV[2] == 'stop' then
    return n - 1
  end
end
return #KEYS
