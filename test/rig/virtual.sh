#!/bin/sh
# Builds what a virtual machine boots from: the files disk, vmlinuz and initrd, and the key with which root logs in.
# The system is that of debian13.sh, with its kernel, AppArmor, and the Docker of Debian's testing release.
# usage: virtual.sh DIRECTORY SYSTEM
set -eu
mkdir "$1"
cd "$1"
cp -a "$2" root
ssh-keygen -q -t ed25519 -N '' -f key
install -D -m 600 key.pub root/root/.ssh/authorized_keys
cd root

# shellcheck disable=SC2016 # apt replaces it
mirror=$(apt-get indextargets --format '$(REPO_URI)' 'Label: Debian' | head -n 1)
# This computer's apt downloads the packages, since its configuration says how to reach the mirror.
fetch() {
	apt-get -qy -o Dir::Etc::SourceList="$PWD/srv/apt/sources.list" -o Dir::Etc::SourceParts=/dev/null \
		-o Dir::State="$PWD/srv/apt" -o Dir::State::status="$PWD/var/lib/dpkg/status" -o Dir::Cache="$PWD/srv/apt" \
		-o Acquire::Languages=none -o APT::Sandbox::User=root "$@"
}
# usage: add RELEASE PACKAGE...
add() {
	mkdir -p srv/apt/lists/partial srv/apt/archives/partial
	keys=$PWD/usr/share/keyrings/debian-archive-keyring.gpg
	echo "deb [signed-by=$keys] ${mirror:?apt knows no mirror of Debian: run apt-get update} $1 main" >srv/apt/sources.list
	shift
	fetch update
	fetch install --download-only --no-install-recommends "$@"
	DEBIAN_FRONTEND=noninteractive chroot . apt-get install -qy --no-install-recommends ./srv/apt/archives/*.deb
	rm -r srv/apt
}
printf '#!/bin/sh\nexit 101\n' >usr/sbin/policy-rc.d
chmod +x usr/sbin/policy-rc.d
# /sys stays empty, so that no package can load a profile of AppArmor into this computer's kernel.
mount -t proc -o ro proc proc
add trixie linux-image-cloud-amd64 tiny-initramfs udev apparmor iptables nftables
add testing docker.io docker-cli
chroot . mktirfs -o /initrd -m no -M no --include-modules=virtio_pci,virtio_blk,ext4 "$(ls usr/lib/modules)"
umount proc
mv initrd ..
mv boot/vmlinuz-* ../vmlinuz
rm -rf srv/packages var/cache/apt var/lib/apt/lists etc/apt/sources.list usr/sbin/policy-rc.d

mkdir -p etc/docker
echo '{"features": {"containerd-snapshotter": true}}' >etc/docker/daemon.json
echo h1 >etc/hostname
echo '127.0.0.1 localhost h1' >etc/hosts
echo 'nameserver 10.0.0.1' >etc/resolv.conf
cat >etc/systemd/network/qemu.network <<END
[Match]
Driver=virtio_net
[Network]
Address=10.0.2.15/24
Gateway=10.0.2.2
END
systemd-id128 new >etc/machine-id
systemctl --root . unmask systemd-sysctl.service systemd-modules-load.service
systemctl --root . enable systemd-networkd.service

# Emulation is slow, so nothing runs that the tests do not need. Starting a user's session outlasts timeouts of AS.
touch etc/cloud/cloud-init.disabled
rm -r etc/systemd/system/timers.target.wants
systemctl --root . mask ldconfig.service systemd-logind.service e2scrub_reap.service
sed -i '/pam_systemd\|pam_motd/d' etc/pam.d/common-session etc/pam.d/sshd
echo DefaultTimeoutStartSec=10min >>etc/systemd/system.conf
# Of the profiles for programs, only that of runc concerns containers. The others take a minute to compile.
find etc/apparmor.d -maxdepth 1 -type f ! -name runc -delete

cd ..
mkfs.ext4 -q -d root disk 6G
rm -rf root
