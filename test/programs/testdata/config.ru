# The application for puma. /fail raises an error with the request's id and start.
require "socket"

query = lambda do |text|
  TCPSocket.open(ENV["DATABASE_HOST"], ENV["DATABASE_PORT"]) do |database|
    database.puts(text)
    "#{ENV["AS_INSTANCE"]} #{database.gets}"
  end
end

app = lambda do |request|
  body = case request["PATH_INFO"]
         when "/up" then ["up\n"]
         when "/fail" then raise "request #{request["HTTP_X_REQUEST_ID"]} #{request["HTTP_X_REQUEST_START"]}"
         when "/events" then (1..10).lazy.map { query.call(request["QUERY_STRING"]) }
         else [query.call("#{request["QUERY_STRING"]}&bytes=#{request["rack.input"].read.bytesize}")]
         end
  [200, { "Content-Type" => "text/plain" }, body]
end

run app
