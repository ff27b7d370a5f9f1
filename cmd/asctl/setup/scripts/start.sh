# Starts the node anew, and records with what.
lock
systemctl restart asserver || fail "the node does not start; \"journalctl -u asserver\" ends with:
$(journalctl -q -u asserver -n 8 -o cat)"
echo "$fingerprint" >/etc/as/started
