# Gives AS's own keepalived its files, and starts it. One that runs reloads them, and keeps the address if it has it.
# address: the virtual one. unit, config, check: the content of the files.
lock
mkdir -p /etc/as/virtual-ip
cd /etc/as/virtual-ip
put() {
	printf %s "$2" >"$1.new"
	sync "$1.new"
	mv "$1.new" "$1"
}
rm -f loaded
put address "$address
"
put check "$check"
put keepalived.conf "$config"
put /etc/systemd/system/as-virtual-ip.service "$unit"
systemctl daemon-reload
systemctl -q enable as-virtual-ip
systemctl reload-or-restart as-virtual-ip || fail "keepalived does not start; \"journalctl -u as-virtual-ip\" ends with:
$(journalctl -q -u as-virtual-ip -n 8 -o cat)"
touch loaded
