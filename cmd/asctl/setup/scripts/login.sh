# Runs as the user who logs in; all other scripts run as root.
say connection "${SSH_CONNECTION-}"
if [ "$(id -u)" != 0 ]; then
	sudo -n sh -c true || fail "$(id -un) cannot use sudo without a password: log in as root, or put \"$(id -un) ALL=(ALL) NOPASSWD:ALL\" into /etc/sudoers.d/as"
	say sudo
fi
