# The commands of the provider "cli" for OpenStack, with the client openstack.
#
# Set OS_REGION_NAME and the other variables of a login in the provider's env and secrets. providerConfig may have keyName and
# securityGroups, a list. The provider "openstack" needs no client. This file has run with clients 6.0 and 10.3 against Nova 26.
program: openstack
id: '[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}'
lag: 10s

server: |
  {
    id: .ID,
    name: .Name,
    state: (if .["Task State"] == "deleting" then "deleting"
            elif .Status == "ERROR" then {"0": "failed", "4": "stopped", "6": "stopped"}["\(.["Power State"])"] // "unknown"
            elif .Status == "ACTIVE" and .["Task State"] == null then "running"
            else {BUILD: "building", DELETED: "deleted", SOFT_DELETED: "deleted", SHUTOFF: "stopped", PAUSED: "stopped",
                  SUSPENDED: "stopped", SHELVED: "stopped", SHELVED_OFFLOADED: "stopped"}[.Status] // "unknown" end),
    labels: .Properties,
    addresses: ([.Networks[]?[]?] | sort_by(contains(":"))),
    created: .["Created At"],
    type: .Flavor,
    zone: .["Availability Zone"],
    message: .Fault
  }

store:
  args: '["token", "issue", "--format=json", "--column=project_id"]'
  result: '[.project_id, ($ENV.OS_REGION_NAME // error("set OS_REGION_NAME in env"))]'
types:
  args: '["flavor", "list", "--format=json"]'
  result: 'arrays | map({name: .Name, cpuMillis: (.VCPUs * 1000), memoryMib: .RAM})'
list: &all
  # Client 6.0 reads all pages only with --limit=-1. From 6.4 on, it refuses that, and reads all pages only without a limit.
  ignore: 'argument --limit|--limit expected'
  args: |
    (["--limit=-1"], []) as $limit
    | ["--os-compute-api-version=2.52", "server", "list", "--format=json", $limit[], "--no-name-lookup",
       ("ID", "Name", "Status", "Task State", "Power State", "Properties", "Networks", "Created At", "Flavor", "Availability Zone"
        | "--column", .)]
named: *all
get:
  # The client says "No server with a name or ID" after any failure of its request. Only --debug shows Nova's own answer.
  args: '["--os-compute-api-version=2.52", "--debug", "server", "show", "--format=json", $id]'
  result: |
    {ID: .id, Name: .name, Status: .status, "Task State": .["OS-EXT-STS:task_state"], "Power State": .["OS-EXT-STS:power_state"],
     Properties: .properties, Networks: .addresses, "Created At": .created, Flavor: .flavor.original_name,
     "Availability Zone": .["OS-EXT-AZ:availability_zone"], Fault: .fault.message}
  notFound: 'Instance $id could not be found'

create:
  args: |
    ($config | keys - ["keyName", "securityGroups"] | .[] | error("providerConfig has the unknown key \(.)")),
    ["--os-compute-api-version=2.52", "server", "create", "--format=json", "--user-data=/dev/stdin",
     "--image", $image, "--flavor", $type,
     ($labels | to_entries[] | "--property", "\(.key)=\(.value)"),
     ($zone // empty | "--availability-zone", .),
     ($network // empty | "--network", .),
     ($config.keyName // empty | "--key-name", .),
     ($config.securityGroups // empty | .[] | "--security-group", .),
     $name]
  input: |
    if $userData // "" | contains("\r") then error("the client would change the carriage returns in userData") else $userData end
  result: .id
start:
  args: '["server", "start", $id]'
stop:
  # Nova cuts the power after a timeout of its own.
  args: '["server", "stop", $id]'
  ignore: "Cannot 'stop' instance .* (powering-off|stopped)"
delete:
  args: '["server", "delete", $id]'
label:
  args: '["server", "set", ($labels | to_entries[] | "--property", "\(.key)=\(.value)"), $id]'
unlabel:
  args: '["server", "unset", ($labels | keys[] | "--property", .), $id]'

errors:
  - {class: OUT_OF_CAPACITY, message: No valid host|availability zone is not available}
  - {class: QUOTA_EXCEEDED, message: Quota exceeded|Maximum number of}
  - {class: THROTTLED, message: '\(HTTP 429\)|Exception: 429:'}
  - {class: UNAUTHORIZED, message: '\(HTTP 40[13]\)|Exception: 40[13]:'}
  - {class: INVALID_CONFIGURATION, message: '\(HTTP 400\)|Exception: 400:|No (Flavor|Image|Network|SecurityGroup) found|No flavor with'}
