#!/bin/sh
# Builds the files of a small Debian 13 server: systemd, OpenSSH, sudo and cloud-init. Its only source of packages is
# /srv/packages, from which apt can install Docker, nftables, keepalived and Incus without a network.
# usage: debian13.sh DIRECTORY
set -eu
root=$1
installed=systemd,systemd-sysv,dbus,libpam-systemd,openssh-server,iproute2,procps,sudo,ca-certificates,curl,cloud-init
offered='docker.io docker-cli ufw nftables keepalived incus-base incus-client dnsmasq-base'

# The mirror is the one that this computer uses, if it runs Debian.
# shellcheck disable=SC2016 # apt replaces it
mirror=$(apt-get indextargets --format '$(REPO_URI)' 'Label: Debian' | head -n 1)
mmdebstrap --mode=root --variant=apt --include=$installed --skip=cleanup/apt/lists \
	--aptopt='Acquire::Languages "none"' --dpkgopt=force-unsafe-io \
	--dpkgopt='path-exclude=/usr/share/doc/*' --dpkgopt='path-exclude=/usr/share/man/*' \
	--dpkgopt='path-exclude=/usr/share/locale/*' \
	--customize-hook='mkdir -p "$1/srv/packages/partial"' \
	--chrooted-customize-hook="apt-get install -qy --download-only --no-install-recommends \
		-o Dir::Cache::archives=/srv/packages $offered" \
	trixie "$root" ${mirror:+"$mirror"}

cd "$root/srv/packages"
# The package apparmor is empty, because the real one may load profiles into this computer's kernel.
mkdir -p -m 755 apparmor/DEBIAN
printf 'Package: apparmor\nVersion: 4\nArchitecture: all\n' >apparmor/DEBIAN/control
dpkg-deb --build apparmor
for package in *.deb; do
	dpkg-deb --field "$package"
	printf 'Filename: ./%s\nSize: %s\n' "$package" "$(wc -c <"$package")"
	printf 'SHA256: %s\n\n' "$(sha256sum <"$package" | cut -d ' ' -f 1)"
done >Packages

cd "$root"
rm -rf etc/apt/sources.list.d/* var/lib/apt/lists/*_*
echo 'deb [trusted=yes] file:/srv/packages ./' >etc/apt/sources.list

# The rig gives a machine its network and its disk, and the kernel is not the machine's to configure.
cat >etc/cloud/cloud.cfg.d/90-rig.cfg <<END
datasource_list: [NoCloud]
network: {config: disabled}
apt: {preserve_sources_list: true}
growpart: {mode: "off"}
resize_rootfs: false
END
for unit in getty.target console-getty.service systemd-binfmt.service systemd-modules-load.service \
	systemd-sysctl.service systemd-networkd-wait-online.service; do
	ln -s /dev/null etc/systemd/system/$unit
done
