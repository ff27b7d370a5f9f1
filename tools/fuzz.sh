#!/bin/sh
# Runs each fuzz target for a time, also after one has failed. With SOAK_TURN, a quarter of the targets has its turn.
# usage: tools/fuzz.sh DURATION
set -eu
cd "$(dirname -- "$0")/.."
. tools/go-env.sh

# usage: fuzz FILE:TARGET DURATION
# It leaves what Go has printed in $output.
fuzz() {
	status=0
	output=$(go test -vet=off -run '^$' -fuzz "^${1##*:}\$" -fuzztime "$2" -fuzzminimizetime 100x "./$(dirname "${1%:*}")" 2>&1) ||
		status=$?
	printf '%s\n' "$output"
	return $status
}

has_fuzzed() { printf '%s\n' "$output" | grep -q '^fuzz: elapsed.* execs:'; }

# Go first repeats the inputs that it knows, and passes if the time ends among them. Then a count replaces the time.
fuzz_past_known_inputs() {
	fuzz "$1" "$2" || return
	known=$(printf '%s\n' "$output" | sed -n 's,^fuzz: .*/\([0-9]*\) completed$,\1,p' | tail -n 1)
	has_fuzzed || [ -z "$known" ] || fuzz "$1" $((known + 100))x
}

found=$(git grep --no-color --untracked -oE '^func Fuzz\w*' -- '*_test.go')
all=$(echo "$found" | sed 's/func //')
in_turn=
for entry in $all; do
	turn=$(echo "${entry##*:}" | cksum | cut -d' ' -f1)
	if [ -n "${SOAK_TURN-}" ] && [ $(((SOAK_TURN + turn) % 4)) -eq 0 ]; then
		in_turn="$in_turn $entry"
	fi
done

failed=
for entry in ${in_turn:-$all}; do
	# Go also exits with 0 if the target skips itself, or a build constraint leaves it out.
	if ! fuzz_past_known_inputs "$entry" "$1"; then
		failed="$failed ${entry##*:}"
	elif ! has_fuzzed; then
		failed="$failed ${entry##*:} (it did not run)"
	fi
done
if [ -n "$failed" ]; then
	echo "failed:$failed" >&2
	exit 1
fi
