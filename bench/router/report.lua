-- For wrk: sends a body of so many bytes where a number is given, and ends with one line of JSON.
function init(args)
  if args[1] then
    wrk.method = "POST"
    wrk.body = string.rep("p", tonumber(args[1]))
  end
end

function done(summary, latency)
  local errors = summary.errors
  local failed = errors.connect + errors.read + errors.write + errors.status + errors.timeout
  io.write(string.format('{"requests":%d,"failed":%d,"seconds":%f,"medianUs":%d}\n',
    summary.requests, failed, summary.duration / 1e6, latency:percentile(50)))
end
