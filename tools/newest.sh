#!/bin/sh
# Runs a command with the newest version in conda-forge of a package first in PATH. It is installed below /opt/as-newest.
# usage: tools/newest.sh PACKAGE PROGRAM COMMAND...
set -eu
package=$1
program=$2
shift 2

if ! command -v micromamba >/dev/null; then
	echo "the newest $package comes from conda-forge: install micromamba" >&2
	exit 1
fi
prefix=${NEWEST_PREFIX:-/opt/as-newest}/$package # readable by the user postgres
micromamba create -y -q -p "$prefix" --override-channels -c conda-forge "$package"
ls "$prefix/bin/$program" >/dev/null # without it, the tests would find another one in PATH
micromamba list -p "$prefix" | awk -v name="$package" '$1 == name {print $1, $2}'
AS_TEST_PROGRAM=$program AS_TEST_POSTGRES=$prefix/bin PATH=$prefix/bin:$PATH exec "$@"
