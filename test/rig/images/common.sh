#!/bin/sh
# Builds a stand-in for an official image from Debian's packages. It runs in a directory with these scripts, and leaves
# layer.gz there, and config.json with the image's settings. NAME.sh adds the files to the directory root.
# usage: common.sh NAME
set -eu
umask 022
work=$PWD

# Copies files of this computer to the same paths.
copy() { tar -ch --hard-dereference -C / "$@" 2>/dev/null | tar -x --keep-directory-symlink -C "$work/root"; }

# Unpacks packages into the directory packages, with those of their dependencies that this computer lacks.
download() (
	mkdir -p "$work/packages" && cd "$work/packages"
	# shellcheck disable=SC2046 # these are several words
	apt-get download -qq "$@" $(apt-get install -s --no-install-recommends "$@" | awk '/^Inst lib/ {print $2}')
	for package in *.deb; do dpkg-deb --extract "$package" .; done
)

# Copies programs of conda-forge, which lie in /opt/NAME/bin, and lets them find their libraries.
# usage: copy_conda NAME PROGRAM...
copy_conda() (
	home=opt/$1
	shift
	libraries=$work/packages/usr/lib/$(uname -m)-linux-gnu
	mkdir -p "$libraries"
	for program; do
		copy "$home/bin/$program"
		ldd "/$home/bin/$program" | grep -o "/$home/[^ ]*" | xargs -r ln -sf -t "$libraries"
	done
)

# usage: user NAME ID
user() {
	echo "$1:x:$2:$2::/:/bin/sh" >>etc/passwd
	echo "$1:x:$2:" >>etc/group
}

settings() { cat >"$work/config.json"; }

mkdir root
cd root
mkdir -p etc root run usr/bin usr/sbin usr/lib usr/lib64 usr/local/bin usr/local/sbin var/lib
mkdir -m 1777 tmp var/tmp
ln -s usr/bin usr/sbin usr/lib usr/lib64 .
ln -s ../run var/run
user root 0
cp "$(command -v busybox)" bin
[ ! -e "../$1-entrypoint.sh" ] || install "../$1-entrypoint.sh" usr/local/bin/docker-entrypoint.sh
# shellcheck disable=SC1090 # each is checked by itself
. "../$1.sh"
for applet in $(busybox --list); do
	[ -e "bin/$applet" ] || ln -s busybox "bin/$applet"
done

# Each program and module gets its libraries, from the unpacked packages or from this computer.
system=usr/lib/$(uname -m)-linux-gnu
needed=$(find . -type f \( -perm -u+x -o -name '*.so' \) -exec \
	env LD_LIBRARY_PATH="$work/packages/$system:$work/packages/${system#usr/}" ldd {} + 2>/dev/null || true)
if echo "$needed" | grep '=> not found'; then exit 1; fi
for library in $(echo "$needed" | grep -o '/[^ ]* (' | tr -d '(' | sort -u); do
	install -D "$library" ".${library#"$work/packages"}"
done
tar -c . | gzip -1 >../layer.gz
cd ..
rm -rf root packages
