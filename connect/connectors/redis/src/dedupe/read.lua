-- Returns the server's time in ms, and then the value of each key. A missing key has the empty value.
local time = redis.call('TIME')
local reply = {time[1] * 1000 + math.floor(time[2] / 1000)}
for n, key in ipairs(KEYS) do
  reply[n + 1] = redis.call('GET', key) or ''
end
return reply
