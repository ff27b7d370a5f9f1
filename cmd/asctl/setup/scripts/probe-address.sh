# Reports the MAC address of the machine that has an address, if one has. It asks by ARP or neighbor discovery, which
# a firewall does not hide. address, device: what to ask for, and where.
ip neigh flush to "$address" dev "$device"
bash -c 'echo >"/dev/udp/$0/9"' "$address" || true
for _ in 1 2 3 4 5 6 7 8 9 10; do
	sleep 0.3
	owner=$(ip neigh show to "$address" dev "$device" | sed -n 's/.*lladdr \([^ ]*\).*/\1/p')
	[ -z "$owner" ] || break
done
say owner "$owner"
