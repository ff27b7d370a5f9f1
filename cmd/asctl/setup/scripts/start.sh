# Starts the node anew, and records with what.
lock
install -d -o as -g as -m 700 /var/lib/as /var/lib/as/backup # also after the data directory was wiped
systemctl restart asserver || fail "the node does not start; \"journalctl -u asserver\" ends with:
$(journalctl -q -u asserver -n 8 -o cat)"
echo "$fingerprint" >/etc/as/started
