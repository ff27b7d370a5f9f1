# Prints the age of the heartbeat of the process ARGV[0] and its queues, or why there is none. It needs no gem.
%w[json socket timeout uri].each { |library| require library }
def connect(url)
  socket = TCPSocket.new(url.hostname, url.port || 6379)
  return socket if url.scheme == "redis"
  require "openssl"
  socket = OpenSSL::SSL::SSLSocket.new(socket, OpenSSL::SSL::SSLContext.new.tap(&:set_params))
  socket.hostname = url.hostname
  socket.connect
  socket.post_connection_check(url.hostname)
  socket
end
def read_reply
  line = $redis.readline.chomp
  size = line[1..-1].to_i
  case line[0]
  when "-" then raise "Redis answers #{line[/\w+/]}"
  when "*" then Array.new(size) { read_reply }
  when "$" then $redis.read(size + 2).chomp if size >= 0
  end
end
def call(*words)
  $redis.write("*#{words.size}\r\n", *words.map { |word| "$#{word.bytesize}\r\n#{word}\r\n" })
  read_reply
end
# Instances with one host name also have the same process ids, so only the time tells an older one.
def earliest_start
  return 0 unless ENV["AS_SHARED_HOSTNAME"] || ENV["DYNO"]
  ticks = File.read("/proc/#{ARGV[0]}/stat").rpartition(") ").last.split[19]
  Time.now.to_f - File.read("/proc/uptime").to_f + ticks.to_f / 100 - 1
end
def own_heartbeats
  prefix = "#{ENV["DYNO"] || Socket.gethostname}:#{ARGV[0]}:"
  keys = call("SRANDMEMBER", "processes", "10000").select { |key| key.start_with?(prefix) }
  found = keys.map { |key| call("HMGET", key, "info", "beat") }.select(&:all?)
  found.map { |info, beat| JSON.parse(info).merge("beat" => beat.to_f) }.select { |info| info["started_at"] >= earliest_start }
end
def queues_of(info)
  return info["queues"] unless info["capsules"]
  info["capsules"].values.flat_map { |capsule| capsule["weights"].keys }.uniq
end
begin
  url = URI(ENV["AS_QUEUE_URL"])
  login = [url.user, url.password].map { |part| URI.decode_www_form_component(part.to_s.gsub("+", "%2B")) }.reject(&:empty?)
  Timeout.timeout(15, nil, "it has not appeared in 15 s") do # Sidekiq sends one every 5 or 10 s
    $redis = connect(url)
    call("AUTH", *login) if url.password && url.password != ""
    call("SELECT", url.path[1..-1]) if url.path[1..-1].to_i > 0
    sleep 0.5 until (info = own_heartbeats.max_by { |own| own["beat"] })
    puts "#{(Time.now.to_f - info["beat"]).to_i} #{queues_of(info).grep_v(/\s/).join(" ")}"
  end
rescue => error
  puts error.is_a?(URI::Error) ? "its URL is invalid" : error.message
  exit 2
end
