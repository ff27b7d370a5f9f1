# Reports the host's networks, and what it has of a virtual and of a private address.
say networks "$(ip -o addr show up scope global | awk '{print $2, $4}')"
if has keepalived; then say keepalived; fi
say router-ids "$(grep -rhso '^[[:space:]]*virtual_router_id[[:space:]]*[0-9]*' --exclude='*.sample' /etc/keepalived | awk '{print $2}')"
runs() { systemctl -q is-active "$1" && systemctl -q is-enabled "$1"; }
cd /etc/systemd/system
if [ -f as-private-address.service ]; then
	say private-address "$(runs as-private-address && sha256sum <as-private-address.service | cut -d' ' -f1)"
fi
cd /etc/as/virtual-ip 2>/dev/null || exit 0
say virtual-ip "$(cat address)"
say keepalived.conf "$(cat keepalived.conf)"
if runs as-virtual-ip; then
	say virtual-ip-loaded "$([ -f loaded ] && cat /etc/systemd/system/as-virtual-ip.service keepalived.conf check | sha256sum | cut -d' ' -f1)"
fi
