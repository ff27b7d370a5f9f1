# Reports what is installed of a node. Of secrets, only checksums leave the host.
if [ -n "$(ls -A /var/lib/as 2>/dev/null | grep -vx 'backup\|lost+found')" ]; then say data; fi
if systemctl -q is-active asserver; then say status "$(systemctl show --value -p StatusText asserver)"; fi
if systemctl -q is-enabled asserver; then say enabled; fi
if [ -f /usr/bin/asserver ]; then say binary "$(sha256sum </usr/bin/asserver | cut -d' ' -f1)"; fi
say installed-level "$(/usr/bin/asserver version --state-level 2>/dev/null || true)"
if [ -f /etc/as/started ]; then say uptime $(($(date +%s) - $(stat -c %Y /etc/as/started))); fi
cd /etc/as 2>/dev/null || exit 0
say checksums "$(find . -maxdepth 1 -type f -exec sha256sum {} +)"
if [ -f master-key ]; then
	say master-keys "$(set -f; for key in $(tr -d '\r' <master-key); do printf %s "$key" | sha256sum | cut -d' ' -f1; done)"
fi
if [ -f ca.pem ]; then say trusts-since "$(stat -c %Y ca.pem)"; fi
for file in ca.pem node.pem written.yaml started; do
	if [ -f $file ]; then say $file "$(cat $file)"; fi
done
if [ -f written.yaml ] && [ -f asserver.yaml ] && ! cmp -s written.yaml asserver.yaml; then
	say edited "$(diff -U1 written.yaml asserver.yaml)"
fi
