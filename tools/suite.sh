#!/bin/sh
# Builds and runs tools/suite, which runs the parts of CI and soak. Without arguments it prints its usage.
set -eu
cd "$(dirname -- "$0")/.."

. tools/go-env.sh

# Property tests draw the same cases in each run, so that they fail for what was changed. Go's test cache does not see
# these two variables, so other values bypass it.
export RAPID_SEED="${RAPID_SEED:-1}" RAPID_CHECKS="${RAPID_CHECKS:-50}"
[ "$RAPID_SEED/$RAPID_CHECKS" = 1/50 ] || GOFLAGS="$GOFLAGS -count=1"

# A program with the race detector would sleep for a second when it exits.
export GORACE="${GORACE:-atexit_sleep_ms=0}"

# Some tests build programs in a network namespace of their own, where Go cannot fetch a module.
go mod download

# Soak records no result for files that have changed since the program was built from them.
SUITE_START=$(date +%s%N)
export SUITE_START
GOGC=400 go build -o bin/as-suite ./tools/suite
exec bin/as-suite "$@"
