# Moves what is staged into place. The next run finds what an interruption has left out, because of this order:
# ca.pem marks the host as the cluster's, a certificate follows its key, and written.yaml its original.
# uploaded, restarts: not empty if there is a new binary, and if the node has to be started again.
lock
[ -z "$restarts" ] || rm -f /etc/as/started
mkdir -p /etc/as /usr/lib/systemd/system
printf %s "$unit" >/usr/lib/systemd/system/asserver.service
sh -c "$postinstall"
install -d -o as -g as -m 700 /var/lib/as /var/lib/as/backup
cd $stage
chown as:as -- *
if cmp -s ca.pem /etc/as/ca.pem; then touch -r /etc/as/ca.pem ca.pem; fi # its time tells which instances have it
sync -- *
mv ca.pem node-key.pem /etc/as/
if [ -n "$uploaded" ]; then
	sync $new_binary
	mv $new_binary /usr/bin/asserver
fi
for secret in backup-credentials backup-password; do
	if [ ! -e $secret ] && grep -qs "^$secret:" /etc/as/written.yaml; then rm -f /etc/as/$secret; fi
done
rm -f /etc/as/written.yaml
mv -- * /etc/as/
cd /
rmdir $stage
systemctl -q enable asserver
