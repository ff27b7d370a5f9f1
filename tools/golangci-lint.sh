#!/bin/sh
# Runs golangci-lint, in the version below.
set -eu
prefix=$("$(dirname -- "$0")/go-tool.sh" github.com/golangci/golangci-lint/v2/cmd/golangci-lint 2.16.0)

# Cached findings have absolute paths, so clones must not share a cache.
GOLANGCI_LINT_CACHE=$prefix/cache exec "$prefix/bin/golangci-lint" "$@"
