#!/bin/sh
# Installs a version of a Go program below tools/bin, and prints the directory that has it as bin/NAME. It comes from
# conda-forge where micromamba is present, otherwise from its Go module (up to several minutes, once).
# usage: go-tool.sh PACKAGE VERSION    NAME is the last element of PACKAGE
set -eu
package=$1
version=$2
name=${package##*/}
tools=$(CDPATH='' cd -- "$(dirname -- "$0")" && pwd)
prefix=$tools/bin/$name-$version # conda-forge's builds may not report their version
binary=$prefix/bin/$name

if [ ! -x "$binary" ] && command -v micromamba >/dev/null; then
	# Without dependencies: it must use the Go that builds the project.
	micromamba create -y -q --no-deps -p "$prefix" --override-channels -c conda-forge "$name=$version" >&2 || true
fi
if [ ! -x "$binary" ]; then
	. "$tools/go-env.sh" # the standard library is compiled with these flags already
	GOBIN="$prefix/bin" GOGC=400 go install "$package@v$version" >&2
fi
echo "$prefix"
