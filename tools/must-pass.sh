#!/usr/bin/env bash
# Runs "go test -v", and also fails if that has selected no test or skipped one, which Go accepts.
# usage: tools/must-pass.sh go test -v ARGUMENT...
set -euo pipefail

output=$(mktemp)
trap 'rm -f "$output"' EXIT
"$@" | tee -i "$output"

if grep -aE '^ *--- SKIP: ' "$output" >&2; then
	echo "failed: a test was skipped; its output above says why" >&2
	exit 1
fi
if ! grep -aq -e '--- PASS: ' "$output"; then
	echo "failed: no test has run" >&2
	exit 1
fi
