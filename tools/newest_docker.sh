#!/bin/sh
# Runs a command with the Docker Engine, containerd and runc of Debian's testing release first in PATH:
#
#   tools/newest_docker.sh [--containerd-store] go test ./internal/providers/compute/docker
#
# They are only unpacked, below /opt/newest-docker. Remove that directory to get newer ones.
# With --containerd-store, each Docker Engine of the package dockertest has containerd's image store, or fails to start.
set -eu

root=/opt/newest-docker

if [ "${1-}" = --containerd-store ]; then
	export AS_IMAGE_STORE=containerd
	shift
fi

unpack() {
	command -v patchelf >/dev/null || "$(dirname "$0")/install.sh" patchelf
	"$(dirname "$0")/unpack_testing.sh" $root docker.io containerd runc libc6 libseccomp2

	# runc needs a newer C library than this system may have. It executes itself, so a wrapper would not do.
	loader=$(find $root/usr/lib -type f -name 'ld-linux-*')
	patchelf --set-interpreter "$loader" --force-rpath --set-rpath "$(dirname "$loader")" $root/usr/sbin/runc
	touch $root/complete
}

(
	flock 8 # steps run side by side
	[ -e $root/complete ] || unpack
) 8<"$0"
PATH=$root/usr/sbin:$root/usr/bin:$PATH
dockerd --version
containerd --version
runc --version | sed 1q
exec "$@"
