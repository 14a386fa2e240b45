-- Ends claims. A rejection names only a position, because a sink can reject a record long after it has taken it.
-- KEYS: the epoch, the rejected positions, then the marks that are done.
-- ARGV: the epoch that the client knows, the lifetime in ms, the positions for those marks, then the rejected positions.
if redis.call('GET', KEYS[1]) == ARGV[1] then
  for n = 3, #KEYS do
    local mark = redis.call('GET', KEYS[n])
    if not mark or mark == 'pending ' .. ARGV[n] then
      redis.call('SET', KEYS[n], 'done ' .. ARGV[n], 'PX', ARGV[2])
    end
  end
end
-- The score is the second after which the mark of the position has expired.
local now = redis.call('TIME')[1]
for n = #KEYS + 1, #ARGV do
  redis.call('ZADD', KEYS[2], now + ARGV[2] / 1000 + 2, ARGV[n])
end
return redis.call('ZREMRANGEBYSCORE', KEYS[2], 0, now)
