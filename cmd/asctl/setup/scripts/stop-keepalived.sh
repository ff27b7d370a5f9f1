# Removes AS's own keepalived, and with it the virtual address. The package stays.
lock
if [ -f /etc/systemd/system/as-virtual-ip.service ]; then
	systemctl -q disable --now as-virtual-ip
	rm /etc/systemd/system/as-virtual-ip.service
	systemctl daemon-reload
fi
rm -rf /etc/as/virtual-ip
