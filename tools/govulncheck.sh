#!/bin/sh
# Fails if the programs or the public packages call code with a known vulnerability, also in the installed Go.
# It asks Go's vulnerability database, so it needs the internet, and its result changes without a commit.
set -eu
cd "$(dirname -- "$0")/.."
exec go run golang.org/x/vuln/cmd/govulncheck@latest ./cmd/... ./plugin/... ./proto/...
