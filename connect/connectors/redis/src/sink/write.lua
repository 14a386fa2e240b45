-- Writes records in their order, up to the first error. A record and the mark of its id are written together or not at all.
-- KEYS: for each record its key, and with dedupe its mark.
-- ARGV: the lifetime of marks in seconds, or 0 without dedupe. Then for each record: the command, the lifetime of the key in
-- seconds or 0, the number of further words, and those words.
-- Returns how many records are done, how many of them were copies, and the error of the next one.
local dedupes, at, done = ARGV[1] ~= '0', 2, 0
local copies = 0
for n = 1, #KEYS, dedupes and 2 or 1 do
  local last = at + 2 + ARGV[at + 2]
  if dedupes and redis.call('GET', KEYS[n + 1]) then
    copies = copies + 1
  else
    -- A script is not rolled back, so a missing right has to show before the write. These calls change nothing without a mark.
    if dedupes then
      redis.call('SET', KEYS[n + 1], '', 'XX')
      if ARGV[at + 1] ~= '0' then
        redis.call('EXPIRE', KEYS[n + 1], ARGV[at + 1])
      end
    end
    local reply = redis.pcall(ARGV[at], KEYS[n], unpack(ARGV, at + 3, last))
    if type(reply) == 'table' and reply.err then
      return {done, copies, reply.err}
    end
    if dedupes then
      redis.call('SET', KEYS[n + 1], '', 'EX', ARGV[1])
    end
    if ARGV[at + 1] ~= '0' then
      redis.call('EXPIRE', KEYS[n], ARGV[at + 1])
    end
  end
  at, done = last + 1, done + 1
end
return {done, copies, ''}
