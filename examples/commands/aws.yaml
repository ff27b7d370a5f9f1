# The commands of the provider "cli" for EC2, with the aws CLI 2.
#
# Set AWS_REGION in the provider's env. The image is the id of an AMI, and a zone's network is the id of a subnet. The type
# spot/t3.small is a spot instance. providerConfig may have keyName, instanceProfile and securityGroups, a list of ids.
# The aws CLI 1 would ignore AWS_REGION, so store and list stop it with "Unknown options: --no-cli-pager".
# This file has run against moto, which imitates EC2, and not against AWS.
program: aws
id: 'i-[0-9a-f]+'
lag: 2m

server: |
  ((.Tags // []) | map({(.Key): .Value}) | add // {}) as $tags
  | {
      id: .InstanceId,
      name: $tags.Name,
      state: {pending: "starting", running: "running", stopping: "unknown", stopped: "stopped",
              "shutting-down": "deleting", terminated: "deleted"}[.State.Name],
      labels: $tags,
      addresses: [.PrivateIpAddress, .PublicIpAddress],
      created: .LaunchTime,
      type: (if .InstanceLifecycle == "spot" then "spot/" + .InstanceType else .InstanceType end),
      zone: .Placement.AvailabilityZone,
      # A shutdown that somebody has asked for has no message.
      message: ((.StateReason | select(.Code // "" | endswith("InitiatedShutdown") | not) | .Message) // null)
    }

store:
  args: '["sts", "get-caller-identity", "--output=json", "--no-cli-pager"]'
  result: '[.Account, ($ENV.AWS_REGION // error("set AWS_REGION in env"))]'
types:
  args: |
    ["ec2", "describe-instance-types", "--output=json",
     "--query=InstanceTypes[].[InstanceType, VCpuInfo.DefaultVCpus, MemoryInfo.SizeInMiB, SupportedUsageClasses]"]
  result: |
    arrays | map({name: .[0], cpuMillis: (.[1] * 1000), memoryMib: .[2]} as $type
                 | $type, (.[3][]? | select(. == "spot") | $type | .name |= "spot/" + .))
list:
  args: |
    ["ec2", "describe-instances", "--filters=Name=tag:as.cluster,Values=\($cluster)",
     "--query=Reservations[].Instances[]", "--output=json", "--no-cli-pager"]
named:
  args: |
    ["ec2", "describe-instances", "--filters=Name=tag:Name,Values=\($name)",
     "--query=Reservations[].Instances[]", "--output=json"]
get:
  args: '["ec2", "describe-instances", "--instance-ids", $id, "--output=json"]'
  # For a server that has ended long ago, EC2 may succeed without a reservation.
  result: .Reservations | arrays | .[0].Instances[0]
  nullIsNotFound: true
  notFound: 'InvalidInstanceID\.(NotFound|Malformed).*$id'

create:
  args: |
    ($config | keys - ["keyName", "instanceProfile", "securityGroups"] | .[] | error("providerConfig has the unknown key \(.)")),
    ["ec2", "run-instances", "--output=json", "--count=1", "--user-data=fileb:///dev/stdin",
     "--image-id", $image, "--instance-type", ($type | ltrimstr("spot/")),
     # EC2 creates one server for all requests with the same token, which may have 64 characters.
     "--client-token", "\($name)-\([$type, $zone, $labels] | tojson | reduce explode[] as $c (0; (. * 257 + $c) % 1000000000039))",
     "--tag-specifications",
     ([{ResourceType: "instance", Tags: ($labels + {Name: $name} | to_entries | map({Key: .key, Value: .value}))}] | tojson),
     ($type | select(startswith("spot/")) | "--instance-market-options=MarketType=spot"),
     ($zone // empty | "--placement=AvailabilityZone=\(.)"),
     ($network // empty | "--subnet-id", .),
     ($config.keyName // empty | "--key-name", .),
     ($config.instanceProfile // empty | "--iam-instance-profile=Name=\(.)"),
     ($config.securityGroups // empty | "--security-group-ids", .[])]
  input: $userData
  result: .Instances[0].InstanceId
start:
  args: '["ec2", "start-instances", "--instance-ids", $id]'
stop:
  # EC2 cannot stop a spot instance, but shuts it down before it terminates it. So "provider conform" needs another type.
  args: |
    if $type // "" | startswith("spot/") then ["ec2", "terminate-instances", "--instance-ids", $id]
    else ["ec2", "stop-instances", "--instance-ids", $id] + if $force then ["--force"], ["--force", "--skip-os-shutdown"] else [] end end
  # With --force alone, EC2 still waits for the shutdown. Older releases of the CLI have only that.
  ignore: 'Unknown options: --skip-os-shutdown'
delete:
  args: '["ec2", "terminate-instances", "--instance-ids", $id]'
label:
  args: '["ec2", "create-tags", "--resources", $id, "--tags", ($labels | to_entries | map({Key: .key, Value: .value}) | tojson)]'
unlabel:
  args: '["ec2", "delete-tags", "--resources", $id, "--tags", ($labels | keys | map({Key: .}) | tojson)]'

errors:
  - {class: OUT_OF_CAPACITY, message: '\((Insufficient\w*Capacity|InsufficientFreeAddressesInSubnet|UnfulfillableCapacity)\)'}
  - {class: OUT_OF_CAPACITY, message: '\((SpotMaxPriceTooLow|Unsupported)\)'}
  - {class: CONFLICT, message: '\(IdempotentParameterMismatch\)'}
  - {class: FAILED, message: '\(IdempotentInstanceTerminated\)'}
  - {class: THROTTLED, message: '\((RequestLimitExceeded|Throttling|IncorrectInstanceState)\)'}
  - {class: QUOTA_EXCEEDED, message: '\((\w+LimitExceeded|MaxSpotInstanceCountExceeded)\)'}
  - {class: UNAUTHORIZED, message: '\((AuthFailure|UnauthorizedOperation|InvalidClientTokenId|SignatureDoesNotMatch|ExpiredToken)\)'}
  - {class: UNAUTHORIZED, message: Unable to locate credentials}
  - {class: INVALID_CONFIGURATION, message: '\((Invalid(AMIID|Parameter|Subnet|Group|KeyPair|UserData|InstanceType)[\w.]*|MissingInput)\)'}
  - {class: INVALID_CONFIGURATION, message: 'Unknown options: --no-cli-pager'}
  - {class: INVALID_CONFIGURATION, exit: 252}
