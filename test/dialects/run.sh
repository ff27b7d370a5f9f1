#!/bin/sh
# Runs a command in this module. The SDKs are large, so Go compiles them without optimizations and debug information.
# Tests and the linter use the same flags, and thereby share the build cache.
# usage: test/dialects/run.sh COMMAND...
set -eu
cd "$(dirname -- "$0")"
GOFLAGS=$(go env GOFLAGS)
for sdk in aws/aws-sdk-go-v2 aliyun alibabacloud-go huaweicloud opentelekomcloud; do
	GOFLAGS="$GOFLAGS '-gcflags=github.com/$sdk/...=-N -l -dwarf=false'"
done
export GOFLAGS GOGC=400
exec "$@"
