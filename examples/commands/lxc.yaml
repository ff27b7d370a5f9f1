# The commands of the provider "cli" for LXD, with lxc.
#
# They use the default remote and project of lxc. The provider "incus" does more for LXD, and tells a reboot from a shutdown.
# This file has run against LXD 5.0.
program: lxc
id: '[A-Za-z0-9-]+'

server: |
  {
    id: .name,
    name,
    state: (if .status == "Running" then "running" elif .status != "Stopped" then "unknown"
            elif .last_used_at < "1971" then "off" else "stopped" end),
    # A copy of a machine has its labels too, and another name.
    labels: (.name as $name | .config | with_entries(select(.key | startswith("user.label.")) | .key |= ltrimstr("user.label."))
             | if (.["as.attached"] // "as-\(.["as.instance"])") == $name then . else del(.["as.cluster"]) end),
    addresses: [.state.network.eth0.addresses[]? | select(.family == "inet" and .scope == "global") | .address],
    created: .created_at
  }

store:
  args: '["query", "/1.0"]'
  result: '[.environment.certificate_fingerprint, .environment.project]'
list: &all
  args: '["query", "/1.0/instances?recursion=2"]'
named: *all
get:
  # The error does not name the machine, but the request that --debug prints does.
  args: '["query", "--debug", "/1.0/instances/\($id)?recursion=1"]'
  notFound: '(?s)/1\.0/instances/$id\?.*\nError: .*Instance not found'

create:
  args: |
    ["init", $image, $name,
     ($labels | to_entries[] | "--config=user.label.\(.key)=\(.value)"),
     ($cpuMillis // empty | "--config=limits.cpu=\(. / 1000 | ceil)"),
     ($memoryMib // empty | "--config=limits.memory=\(.)MiB"),
     ($network // empty | "--network", .)]
  input: |
    if $userData then "config: {cloud-init.user-data: !!binary \($userData | @base64)}" else null end
start:
  args: '["start", $id]'
  ignore: already running
stop:
  # "lxc stop" would wait for the shutdown.
  args: |
    if $force then ["stop", "--force", $id]
    else ["query", "--request=PUT", "--data", ({action: "stop", timeout: -1} | tojson), "/1.0/instances/\($id)/state"] end
  ignore: already stopped
delete:
  args: '["delete", "--force", $id]'
label:
  args: '["config", "set", $id, ($labels | to_entries[] | "user.label.\(.key)=\(.value)")]'
unlabel:
  args: '["config", "set", $id, ($labels | keys[] | "user.label.\(.)=")]'

errors:
  - {class: CONFLICT, message: already exists}
  - {class: THROTTLED, message: busy running}
  - {class: QUOTA_EXCEEDED, message: Reached maximum}
  - {class: UNAUTHORIZED, message: not authorized|permission denied}
  - {class: INVALID_CONFIGURATION, message: '(?i)image (alias )?not (found|provided)|network not found|invalid (config|value)'}
  - {class: UNAVAILABLE, message: 'connect: (connection refused|no such file)|unix socket .* not accessible'}
