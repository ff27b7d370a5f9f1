#!/bin/sh
# Boots systemd on a copy of a system's files in memory, below a directory. It runs as process 1 of new namespaces, and
# all that it changes ends with it.
# usage: boot.sh DIRECTORY NAME [DISK]
# SYSTEM is the directory of the system's files: / for this host's own.
# DISK is /run/rig/disk of a machine that is off. This one then has its files.
# CGROUPS has a line for each cgroup of the machine: its directory, its mount point, and the arguments of mount.
set -e
mount --make-rprivate /
mount -t tmpfs tmpfs "$1"
cd "$1"
mkdir upper work root docker containerd
[ -z "$3" ] || cp -a "$3/upper" "$3/docker" "$3/containerd" .
exec 3<&-
mount -t overlay overlay -o lowerdir="$SYSTEM",upperdir=upper,workdir=work root

# Docker's overlays cannot be on an overlay. This keeps them on the same disk.
for store in docker containerd; do
	mkdir -p root/var/lib/$store
	mount --bind $store root/var/lib/$store
done

# It has neither the identity of this host, nor its timers, nor the files of its root.
id=$(tr -d - </proc/sys/kernel/random/uuid)
[ -n "$3" ] || rm -rf root/etc/machine-id root/etc/hostname root/var/lib/dbus/machine-id root/etc/ssh/ssh_host_* \
	root/etc/docker/key.json root/etc/systemd/system/timers.target.wants
[ -n "$3" ] || echo "$id" >root/etc/machine-id
echo "$2" >root/etc/hostname
mount -t tmpfs -o mode=700 tmpfs root/root

# It sees only its own cgroups, mounted where this host has all of them.
printf %s "$CGROUPS" | while read -r directory _; do echo $$ >"$directory/cgroup.procs"; done
exec unshare --cgroup /bin/sh -ec '
	cd root
	mount -t proc proc proc
	mount -t sysfs -o ro sysfs sys
	mount -t tmpfs -o mode=755 tmpfs sys/fs/cgroup
	printf %s "$CGROUPS" | while read -r _ place arguments; do
		mkdir -p ".$place"
		mount $arguments cgroup ".$place"
	done
	for directory in run tmp dev; do mount -t tmpfs tmpfs $directory; done
	mkdir dev/shm dev/pts
	mount -t devpts -o newinstance,ptmxmode=666,mode=620 devpts dev/pts
	ln -s pts/ptmx dev/ptmx
	ln -s /proc/self/fd dev/fd
	for device in console null zero full random urandom tty; do
		touch dev/$device
		[ $device = console ] || mount --bind /dev/$device dev/$device
	done
	# It reports the 4 GB of the hosts in the guide, whatever this host has.
	sed -E "s/^(MemTotal:).*/\1 4000000 kB/; s/^(MemFree:|MemAvailable:).*/\1 3000000 kB/" proc/meminfo >run/meminfo
	mount --bind run/meminfo proc/meminfo
	mkdir -m 700 run/host run/rig run/rig/disk
	mount --bind .. run/rig/disk
	pivot_root . run/host
	umount -l run/host
	# From version 256 on, systemd accepts cgroup v1 only if it is told to.
	[ -e sys/fs/cgroup/cgroup.procs ] || legacy="systemd.unified_cgroup_hierarchy=0 SYSTEMD_CGROUP_ENABLE_LEGACY_FORCE=1"
	exec env -i container=test PATH="$PATH" /lib/systemd/systemd --unit=basic.target $legacy
'
