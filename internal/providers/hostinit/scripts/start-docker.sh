systemctl -q enable --now docker || fail "Docker does not start; \"journalctl -u docker\" ends with:
$(journalctl -q -u docker -n 8 -o cat)"
