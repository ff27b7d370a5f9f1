#!/bin/sh
# Writes SHA256SUMS for the archives and packages of a release. It fails if they were built as another version than
# the tag names, or if one of the three formats is missing.
# usage: release-sums.sh TAG DIRECTORY
set -eu

fail() {
	echo "release-sums.sh: $1" >&2
	exit 2
}

[ $# -eq 2 ] || fail "usage: release-sums.sh TAG DIRECTORY"
tag=$1
cd "$2"
set -- *.tar.gz *.deb *.rpm
for file; do
	[ -e "$file" ] || fail "$PWD has no $file: add the files of make release and make packages"
	case $file in
	as[_-]"${tag#v}"[_-]*) ;;
	*) fail "$file does not belong to $tag: the tag must name the Number of internal/sys/version" ;;
	esac
done
sha256sum "$@" >SHA256SUMS
cat SHA256SUMS
