#!/bin/sh
# Builds programs as a release has them: static and stripped, for GOOS and GOARCH.
# usage: build-static.sh VERSION DIRECTORY PACKAGE...
set -eu
version=$1
directory=$2
shift 2
. "$(dirname -- "$0")/go-env.sh"
exec go build -ldflags "-s -w -X github.com/asctl/as/internal/sys/version.release=$version" -o "$directory/" "$@"
