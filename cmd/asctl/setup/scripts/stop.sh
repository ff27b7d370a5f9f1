# Stops the node, also for the next boot.
lock
[ -e /usr/lib/systemd/system/asserver.service ] || exit 0
systemctl -q disable --now asserver
