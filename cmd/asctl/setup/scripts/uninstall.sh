# Removes what the setup has put on a host, by name: /var/lib/as* would also match other programs.
# node: not empty if the host has the files of a node. The key and ca.pem go last, since they mark it as the cluster's.
# keep_backups: not empty if they are the last copies of the state.
lock
# usage: remove_tree DIRECTORY [KEPT]
# The directory may be a disk of its own. What is mounted or linked below it, such as a share for backups, is not ours.
remove_tree() {
	for entry in "$1"/* "$1"/.[!.]*; do
		if [ "$entry" = "${2-}" ] || [ "${entry##*/}" = lost+found ] || mountpoint -q "$entry"; then continue; fi
		rm -rf --one-file-system "$entry"
	done
	[ ! -e "$1" ] || [ -n "${2-}" ] || rmdir "$1" 2>/dev/null || say note "$1 stays, because it is or has a mount point or a link"
}
# A user of that name with another home is a person.
remove_user() {
	[ "$(getent passwd "$1" | cut -d: -f6)" = "$2" ] || return 0
	loginctl terminate-user "$1" 2>/dev/null || true
	userdel -f "$1"
	! getent group "$1" >/dev/null || groupdel "$1"
}
# Stopping a unit takes away its addresses and firewall rules.
remove_unit() {
	[ -e "$1" ] || return 0
	systemctl -q disable --now "${1##*/}"
	systemctl reset-failed "${1##*/}" 2>/dev/null || true
	rm "$1"
}

rm -rf $stage $new_binary
# The instances that the table has guarded are gone by now, and so is the container that would load it again.
if has nft && nft list table inet as_private_ports >/dev/null 2>&1; then nft delete table inet as_private_ports; fi
remove_unit /etc/systemd/system/as-virtual-ip.service
remove_unit /etc/systemd/system/as-private-address.service
if [ -n "$node" ]; then
	if dpkg -S /usr/bin/asserver >/dev/null 2>&1; then
		say note "asserver stays, because a package has installed it: remove that with apt"
	else
		remove_unit /usr/lib/systemd/system/asserver.service
		rm -f /usr/bin/asserver
	fi
	remove_tree /var/lib/as ${keep_backups:+/var/lib/as/backup}
	# The next system user may get the number of as.
	if [ -n "$keep_backups" ] && ! mountpoint -q /var/lib/as/backup; then
		find /var/lib/as -xdev -user as -exec chown -h root:root {} + 2>/dev/null || true
	fi
	remove_tree /var/log/as
	remove_user as /var/lib/as
fi
systemctl daemon-reload
remove_user as-engine /var/lib/as-engine
remove_tree /var/lib/as-engine
if [ -n "$node" ]; then
	remove_tree /etc/as /etc/as/ca.pem
	remove_tree /etc/as
fi
