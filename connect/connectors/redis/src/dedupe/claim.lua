-- Claims ids in their order, up to the first one that another record has pending.
-- KEYS: the epoch, the rejected positions, then a mark for each claim. A mark is `pending POSITION` or `done POSITION`.
-- ARGV: the epoch that the client knows, the lease in ms, then for each claim its position and that of its twin.
-- Returns the epoch, and a letter for each verdict.
redis.call('SET', KEYS[1], table.concat(redis.call('TIME'), '.'), 'NX')
local epoch, verdicts = redis.call('GET', KEYS[1]), {}
if ARGV[1] ~= '' and ARGV[1] ~= epoch then
  return {epoch, ''}
end
for n = 1, #KEYS - 2 do
  local mark, position, twin = KEYS[n + 2], ARGV[2 * n + 1], ARGV[2 * n + 2]
  local state, owner = string.match(redis.call('GET', mark) or '', '^(%a+) (.+)$')
  if not owner or redis.call('ZSCORE', KEYS[2], owner) or owner == position and state == 'pending' then
    redis.call('SET', mark, 'pending ' .. position, 'PX', ARGV[2])
    redis.call('ZREM', KEYS[2], position)
    verdicts[n] = 'n'
  elseif owner == position then
    verdicts[n] = 'r'
  elseif state == 'done' or owner == twin then
    verdicts[n] = 'c'
  else
    break
  end
end
return {epoch, table.concat(verdicts)}
