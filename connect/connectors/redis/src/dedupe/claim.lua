-- Claims ids in their order, up to the first one that another record has pending.
-- KEYS: the epoch, the rejected positions, then for each claim its mark and its receipt. A mark is `pending POSITION` or
-- `done POSITION`. A receipt exists if the record was a copy, and has the name of the mark.
-- ARGV: the epoch that the client knows, the lifetime in ms, for each claim its position and that of its twin, then the lease in ms.
-- Returns the epoch, and a letter for each verdict.
local function precedes(one, other)
  local partition, offset = string.match(one, '^([^@]+)@(%d+)')
  local other_partition, other_offset = string.match(other, '^([^@]+)@(%d+)')
  return partition and partition == other_partition and tonumber(offset) < tonumber(other_offset)
end

redis.call('SET', KEYS[1], table.concat(redis.call('TIME'), '.'), 'NX')
local epoch, verdicts = redis.call('GET', KEYS[1]), {}
if ARGV[1] ~= '' and ARGV[1] ~= epoch then
  return {epoch, ''}
end
for n = 1, #KEYS / 2 - 1 do
  local mark, receipt, position, twin = KEYS[2 * n + 1], KEYS[2 * n + 2], ARGV[2 * n + 1], ARGV[2 * n + 2]
  local state, owner = string.match(redis.call('GET', mark) or '', '^(%a+) (.+)$')
  if redis.call('GET', receipt) == mark then
    verdicts[n] = 'c'
  elseif not owner or redis.call('ZSCORE', KEYS[2], owner) or owner == position and state == 'pending' then
    redis.call('SET', mark, 'pending ' .. position, 'PX', ARGV[#ARGV])
    redis.call('ZREM', KEYS[2], position)
    verdicts[n] = 'n'
  elseif owner == position or precedes(position, owner) and not redis.call('ZSCORE', KEYS[2], position) then
    -- A later record of the partition has the id only if the mark of this record has expired.
    verdicts[n] = 'r'
  elseif state == 'done' or owner == twin then
    redis.call('SET', receipt, mark, 'PX', ARGV[2])
    verdicts[n] = 'c'
  else
    break
  end
end
return {epoch, table.concat(verdicts)}
