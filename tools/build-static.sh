#!/bin/sh
# Builds programs as a release has them: static and stripped, for GOOS and GOARCH. Packages, the image and the archives
# all use these flags, so they share Go's build cache.
# usage: build-static.sh VERSION DIRECTORY PACKAGE...
set -eu
version=$1
directory=$2
shift 2
# The linker would drop the debug information, so the compiler need not write it.
CGO_ENABLED=0 exec go build -trimpath -gcflags=all=-dwarf=false \
	-ldflags "-s -w -X github.com/asctl/as/internal/version.release=$version" -o "$directory/" "$@"
