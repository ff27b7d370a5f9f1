# The commands of the provider "cli" for LXD, with lxc.
#
# They use the current remote and project of lxc. The provider "incus" does more for LXD, and tells a reboot from a shutdown.
# This file has run against LXD 5.0.
program: lxc
id: '[A-Za-z0-9-]+'
lag: 0s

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

# "lxc query" would ignore the current project, so no command uses it.
store:
  args: '["info"]'
  outputIsText: true
  result: '[capture("\n  \("certificate_fingerprint", "project"): \"?(?<value>[^\"\n]+)").value] | select(length == 2)'
list: &all
  args: '["list", "--format=json"]'
named: *all
get:
  # With a name, "lxc list" omits a machine if its second request fails.
  args: '["list", "--format=json"]'
  result: 'arrays | map(select(.name == $id))[0]'
  nullIsNotFound: true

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
  # The shutdown goes on after the timeout.
  args: '["stop", (if $force then "--force" else "--timeout=1" end), $id]'
  ignore: already stopped|Failed shutting down instance, status is "Running"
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
