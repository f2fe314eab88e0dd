-- A script for wrk that writes values of 300 bytes to Kvorum's /set or etcd's /v3/kv/put.
--
--     wrk -t1 -c20 -d20s --latency -s writes.lua URL -- KEYS [fill]
--
-- With `fill`, it exits as soon as every key has been written.

local keys, bytes, sent, answered = 0, 0, 0, 0

function init(args)
  keys = tonumber(args[1])
  -- etcd decodes keys and values from Base64.
  bytes = wrk.path == "/set" and 300 or 400
  wrk.headers["Content-Type"] = "application/json"
  if args[2] == "fill" then
    function response(status, _, body)
      assert(status == 200, body)
      answered = answered + 1
      -- wrk discards its first request, and responses arrive out of order.
      if answered > keys + 100 then os.exit(0) end
    end
  end
end

function request()
  sent = sent + 1
  local value = os.time() .. sent
  -- Consecutive writes are far apart in the store.
  local body = string.format('{"key":"k%07d","value":"%s%s"}',
    sent * 7919 % keys, value, string.rep("x", bytes - #value))
  return wrk.format("POST", nil, nil, body)
end

function done(summary, latency)
  local errors = summary.errors
  print(string.format('{"p99_ms":%.2f,"max_ms":%.2f,"writes_per_second":%.0f,"errors":%d}',
    latency:percentile(99) / 1000, latency.max / 1000, summary.requests / summary.duration * 1e6,
    errors.connect + errors.read + errors.write + errors.status + errors.timeout))
end
