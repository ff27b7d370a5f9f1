#!/bin/sh
# Unpacks packages of Debian's testing release into a directory, which it replaces. It installs nothing.
# usage: tools/unpack_testing.sh [--with-dependencies] DIRECTORY PACKAGE...
set -eu

fetch=download
if [ "$1" = --with-dependencies ]; then
	fetch='install -y --download-only --no-install-recommends -o Dir::Cache::archives=. -o Debug::NoLocking=1'
	shift
fi
root=$1
shift
work=$(mktemp -d)
trap 'rm -r "$work"' EXIT
mkdir -p "$work/lists/partial" "$work/partial"
: >"$work/status"
mirror=$(apt-get indextargets --no-release-info --format '$(REPO_URI)' | grep -m 1 '/debian/$')
echo "deb [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] $mirror testing main" >"$work/sources.list"

apt_testing() {
	apt-get -q -o Dir::Etc::SourceList="$work/sources.list" -o Dir::Etc::SourceParts=/dev/null \
		-o Dir::State::Lists="$work/lists" -o Dir::State::status="$work/status" -o Dir::Cache="$work" -o APT::Sandbox::User=root "$@"
}

apt_testing update
# shellcheck disable=SC2086 # these are several words
(cd "$work" && apt_testing $fetch "$@")
rm -rf "$root"
for package in "$work"/*.deb; do
	dpkg-deb --extract "$package" "$root"
done
