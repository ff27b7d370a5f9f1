#!/bin/sh
# Builds an archive for each platform, and SHA256SUMS. Each archive has asctl for its platform, and asserver for the
# hosts of both architectures, where "asctl cluster up" looks for it. DESTINATION changes only if all was built.
# Other archives that it has stay, and are in SHA256SUMS too.
# usage: release.sh VERSION DESTINATION [OS/ARCH...]
set -eu
all="linux/amd64 linux/arm64 darwin/amd64 darwin/arm64"

fail() {
	echo "release.sh: $1" >&2
	exit 2
}

[ $# -ge 2 ] || fail "usage: release.sh VERSION DESTINATION [OS/ARCH...]"
version=$1
destination=$2
shift 2
platforms=${*:-$all}
case $version in
'' | [!0-9]* | *[!0-9A-Za-z.+-]*) fail "the version \"$version\" must look like 1.2.3" ;;
esac
for platform in $platforms; do
	case " $all " in
	*" $platform "*) ;;
	*) fail "the platform \"$platform\" must be one of: $all" ;;
	esac
done
mkdir -p "$destination"
destination=$(cd "$destination" && pwd)
cd "$(dirname -- "$0")/.."

umask 022
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
trap 'exit 130' INT TERM

for arch in amd64 arm64; do
	echo "building asserver for linux/$arch"
	GOOS=linux GOARCH=$arch tools/build-static.sh "$version" "$work/servers/linux_$arch" ./cmd/asserver
done

# Files belong to root, whoever has built them. GNU's tar and BSD's have different flags for that.
owner="--uid 0 --gid 0 --no-xattrs"
if tar --version | grep -q GNU; then
	owner="--owner=0 --group=0"
fi

for platform in $platforms; do
	echo "building asctl for $platform"
	os=${platform%/*}
	arch=${platform#*/}
	name=as_${version}_${os}_$arch
	GOOS=$os GOARCH=$arch tools/build-static.sh "$version" "$work/$name" ./cmd/asctl
	cp -R "$work"/servers/* LICENSE "$work/$name"
	if [ "$os" = linux ]; then
		ln -sf "linux_$arch/asserver" "$work/$name/asserver"
	fi
	# shellcheck disable=SC2086 # several flags
	COPYFILE_DISABLE=1 tar $owner -C "$work" -czf "$work/$name.tar.gz" "$name"
done

mv "$work"/*.tar.gz "$destination"
cd "$destination"
if command -v sha256sum >/dev/null; then
	sha256sum as_*.tar.gz >SHA256SUMS
else
	shasum -a 256 as_*.tar.gz >SHA256SUMS
fi
echo "$destination/SHA256SUMS:"
cat SHA256SUMS
