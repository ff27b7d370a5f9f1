# Removes what the setup has put on a host, by name: /var/lib/as* would also match other programs.
# node: not empty if the host has the files of a node. The key and ca.pem go last, since they mark it as the cluster's.
lock
# A directory may be a mount point, or have one. Another file system below it is not ours to empty.
remove_tree() {
	[ -e "$1" ] || return 0
	find -H "$1" -xdev -mindepth 1 ! -type d -delete
	find -H "$1" -xdev -depth -type d -empty ! -name lost+found -delete 2>/dev/null || true
	[ ! -e "$1" ] || say note "$1 stays, because it is or has a mount point or a link"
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
if [ -n "$node" ]; then
	remove_unit /etc/systemd/system/as-virtual-ip.service
	remove_unit /etc/systemd/system/as-private-address.service
	if dpkg -S /usr/bin/asserver >/dev/null 2>&1; then
		say note "asserver stays, because a package has installed it: remove that with apt"
	else
		remove_unit /usr/lib/systemd/system/asserver.service
		rm -f /usr/bin/asserver
	fi
	systemctl daemon-reload
	remove_tree /var/lib/as
	remove_tree /var/log/as
	remove_user as /var/lib/as
fi
remove_user as-engine /var/lib/as-engine
remove_tree /var/lib/as-engine
if [ -n "$node" ]; then
	find -H /etc/as -xdev -mindepth 1 ! -type d ! -path /etc/as/ca.pem -delete
	remove_tree /etc/as
fi
