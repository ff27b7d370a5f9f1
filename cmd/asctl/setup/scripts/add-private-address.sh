# Installs and starts the unit that gives a single public host a private address.
lock
file=/etc/systemd/system/as-private-address.service
# The unit that added the rules is the one that can remove them.
if [ -f $file ]; then systemctl stop as-private-address; fi
printf %s "$unit" >$file
sync $file
systemctl daemon-reload
systemctl -q enable --now as-private-address || fail "it fails; \"journalctl -u as-private-address\" ends with:
$(journalctl -q -u as-private-address -n 8 -o cat)"
