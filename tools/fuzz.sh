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
	go test -vet=off -run '^$' -fuzz "^$target\$" -fuzztime "$1" -fuzzminimizetime 100x "$package" || failed="$failed $target"
done
if [ -n "$failed" ]; then
	echo "failed:$failed" >&2
	exit 1
fi
