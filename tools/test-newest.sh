#!/bin/sh
# Runs the tests of the HAProxy, PostgreSQL, Prometheus and Redis providers against the newest versions in conda-forge.
# Arguments select among haproxy, postgresql, prometheus and valkey-server. They are installed below /opt/as-newest.
set -eu
cd "$(dirname "$0")/.."

if ! command -v micromamba >/dev/null; then
	echo "NOT TESTED: the newest HAProxy, PostgreSQL, Prometheus and Valkey, because micromamba is not installed"
	exit 0
fi
[ $# -gt 0 ] || set -- haproxy postgresql prometheus valkey-server

status=0
summary=
for package; do
	case $package in
	haproxy) program=haproxy tests=./balancer/haproxy ;;
	postgresql) program=postgres tests="./accesslist/postgres ./metricsource/sql" ;;
	prometheus) program=prometheus tests=./metricsource/prometheus ;;
	valkey-server) program=valkey-server tests=./metricsource/redis ;;
	*) echo "$package is not one of haproxy, postgresql, prometheus and valkey-server" >&2 && exit 2 ;;
	esac
	if micromamba search --override-channels -c conda-forge "$package" 2>&1 | grep -q 'No entries matching'; then
		summary="${summary}NOT TESTED: conda-forge has no $package\n"
		continue
	fi
	prefix=${NEWEST_PREFIX:-/opt/as-newest}/$package # readable by the user postgres
	micromamba create -y -q -p "$prefix" --override-channels -c conda-forge "$package"
	ls "$prefix/bin/$program" >/dev/null # without it, the tests would find another one in PATH
	version=$(micromamba list -p "$prefix" | awk -v name="$package" '$1 == name {print $2}')
	result=passed
	# CI=true fails a test that would be skipped for a missing program.
	# shellcheck disable=SC2086 # these are several words
	CI=true AS_TEST_OUTSIDE='' AS_TEST_POSTGRES=$prefix/bin PATH=$prefix/bin:$PATH \
		go test -C internal/providers -vet=off -count=1 -p 2 -parallel 2 -skip MariaDB $tests || status=1 result=FAILED
	summary="$summary$result: $package $version of conda-forge\n"
done
printf '%b' "$summary"
exit $status
