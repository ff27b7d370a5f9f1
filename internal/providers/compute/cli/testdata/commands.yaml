program: cloud.sh
id: 's-\w{8}'
server: 'reduce .[] as $change ({}; . * $change) | .labels |= with_entries(select(.value))'
store:
  args: '["store"]'
  result: '[.account]'
list: &all
  args: '["list"]'
  result: 'arrays | map(select(.id)) | group_by(.id)'
named: *all
get:
  args: '["get", $id]'
  notFound: no server $id
create:
  args: |
    ["create", ({name: $name, state: "running", labels: $labels, type: $type, addresses: ["127.0.0.1", null]} | tojson[1:-1]),
     $image, $zone // "", $network // "", $config.key // "", ($config | del(.key) | keys[] | error("unknown key"))]
  input: $userData
  result: .
stop:
  args: '["change", $id, ({state: "stopped"} | tojson[1:-1])]'
delete:
  args: '["delete", $id]'
label:
  args: '$labels | to_entries[] | ["change", $id, ({labels: {(.key): .value}} | tojson[1:-1])]'
unlabel:
  args: '$labels | keys[] | ["change", $id, ({labels: {(.): null}} | tojson[1:-1])]'
errors:
  - {class: OUT_OF_CAPACITY, message: sold out}
  - {class: THROTTLED, message: slow down, exit: 3}
  - {class: UNAUTHORIZED, exit: 4}
start:
  args: '["change", $id, ({state: "running"} | tojson[1:-1])]'
lag: 0s
