lock
export DEBIAN_FRONTEND=noninteractive NEEDRESTART_SUSPEND=1
# A new host often updates itself for minutes. The loop ends with that, or with the connection.
unlocked() {
	until output=$("$@" 2>&1 </dev/null 9>&-); do
		echo "$output" | grep -q 'Could not get lock\|locked by another' || return 1
		say note "waiting for another program that uses apt or dpkg"
		sleep 3
	done
}
mkdir -p /etc/docker
touch $installing_docker
if [ ! -s /etc/docker/daemon.json ]; then
	uplink=$(ip -o route show default | sed -n '1s/.* dev \([^ ]*\).*/\1/p')
	mtu=$(cat "/sys/class/net/$uplink/mtu" 2>/dev/null || echo 1500)
	[ "$mtu" -le 1500 ] || mtu=1500
	printf '{"live-restore": true, "mtu": %d, "log-driver": "json-file", "log-opts": {"max-size": "20m", "max-file": "3"}}\n' \
		"$mtu" >/etc/docker/daemon.json
fi
# An unrelated package or source may be broken, so only the installation must succeed.
unlocked dpkg --configure -a || true
unlocked apt-get update -q || true
packages="docker.io apparmor ca-certificates"
if apt-cache show docker-cli 2>/dev/null | grep -q '^Package'; then packages="$packages docker-cli"; fi
if ! unlocked apt-get install -y -q --no-install-recommends --no-remove $packages; then
	has dockerd || rm $installing_docker
	fail "apt-get failed; correct that, or install Docker Engine yourself:
$(echo "$output" | tail -n 6)"
fi
rm $installing_docker
