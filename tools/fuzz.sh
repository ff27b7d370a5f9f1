#!/bin/sh
# Runs each fuzz target for a time, also after one has failed. With SOAK_TURN, a quarter of the targets has its turn.
# usage: tools/fuzz.sh DURATION
set -eu
cd "$(dirname -- "$0")/.."
. tools/go-env.sh

found=$(git grep -oE '^func Fuzz\w*' -- '*_test.go')
failed=
for entry in $(echo "$found" | sed 's/func //'); do
	turn=$(echo "${entry##*:}" | cksum | cut -d' ' -f1)
	[ -z "${SOAK_TURN-}" ] || [ $(((SOAK_TURN + turn) % 4)) -eq 0 ] || continue
	package=./$(dirname "${entry%:*}")
	target=${entry##*:}
	# Go also exits with 0 if the target skips itself, or a build constraint leaves it out.
	if ! output=$(go test -vet=off -run '^$' -fuzz "^$target\$" -fuzztime "$1" -fuzzminimizetime 100x "$package" 2>&1); then
		failed="$failed $target"
	elif ! printf '%s\n' "$output" | grep -q '^fuzz: elapsed'; then
		failed="$failed $target (it did not run)"
	fi
	printf '%s\n' "$output"
done
if [ -n "$failed" ]; then
	echo "failed:$failed" >&2
	exit 1
fi
