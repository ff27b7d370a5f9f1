# Reports what a Docker host needs. peer: an address of a node, or nothing.
[ -d /run/systemd/system ] || fail "systemd does not run here: use a distribution that has it, such as Debian or Ubuntu"
for need in ip:iproute2 ss:iproute2 bash:bash gzip:gzip flock:util-linux sshd:openssh-server; do
	has "${need%:*}" || fail "the program ${need%:*} is missing: install ${need#*:}"
done
lock
say hostname "$(uname -n)"
say architecture "$(uname -m)"
say memory "$(awk '/^MemTotal/ {print int($2 / 1024)}' /proc/meminfo)"
# The first address of each interface comes first: a further one may be a cloud's anchor, or move between hosts.
say addresses "$(ip -o addr show up scope global | awk -v virtual="$(cat /etc/as/virtual-ip/address 2>/dev/null)" '
	{sub("/.*", "", $4)}
	$2 ~ /^(lo$|docker|br-[0-9a-f]+$|virbr|lxdbr|incusbr|cni|podman)/ || /temporary/ || $4 == virtual {next}
	{if (seen[$2 $3]++) further = further " " $4; else print $4}
	END {print further}')"
if [ -n "$peer" ]; then
	peer=$(getent ahosts -- "$peer" | awk '{print $1; exit}')
	say source "$(ip -o route get "$peer" | sed -n 's/.* src \([^ ]*\).*/\1/p')"
fi
say listeners "$(ss -Hltnp | awk '{print $4, $6}')"
if systemctl -q is-active docker; then
	columns='{{.Label "as.instance"}}|{{.Names}}|{{.Ports}}'
	say published "$(timeout 10 docker -H unix:///var/run/docker.sock ps --format "$columns" 2>/dev/null || true)"
fi
[ -x /usr/sbin/nft ] || say nftables missing
if ufw status 2>/dev/null | grep -q 'Status: active'; then say ufw; fi

sshd=$(sshd -T -C "user=as-engine,host=${peer:-127.0.0.1},addr=${peer:-127.0.0.1}" || true)
say sshd "$sshd"
files=$(echo "$sshd" | sed -n 's/^hostkey //p')
say host-keys "$(for file in ${files:-/etc/ssh/ssh_host_*_key}; do ssh-keygen -y -f "$file" | cut -d' ' -f1,2; done)"
if [ -f $keys ]; then say authorized "$(cat $keys)"; fi

if [ -e $installing_docker ]; then
	say engine missing
elif ss -Hlx | grep -qF "$(readlink -f /var/run/docker.sock) "; then # the file outlasts the engine
	say engine running
	say engine-group "$(stat -L -c %G /var/run/docker.sock)"
elif has dockerd; then
	say engine stopped
elif [ -d /snap/docker ]; then
	fail "Docker is a snap and does not run: start it with \"snap start docker\""
elif has apt-get; then
	say engine missing
else
	fail "Docker is missing, and asctl installs it only on Debian and Ubuntu: install and start Docker Engine 20.10 or later"
fi
