# download_only: set to find out whether the host can get Docker.
lock
update_apt
packages="docker.io apparmor ca-certificates"
if apt-cache show docker-cli 2>/dev/null | grep -q '^Package'; then packages="$packages docker-cli"; fi
install_packages Docker --download-only $packages
[ -z "${download_only-}" ] || exit 0

# The package starts the engine, which reads the MTU and the limits of logs only then.
mkdir -p /etc/docker
touch $installing_docker
if [ ! -s $daemon_json ]; then
	uplink=$(ip -o route show default | sed -n '1s/.* dev \([^ ]*\).*/\1/p')
	mtu=$(cat "/sys/class/net/$uplink/mtu" 2>/dev/null || echo 1500)
	[ "$mtu" -le 1500 ] || mtu=1500
	rm -rf $daemon_record
	mkdir -m 700 $daemon_record
	# Without AS, too, containers need a small MTU to reach anything.
	[ "$mtu" = 1500 ] || printf '{"mtu": %d}\n' "$mtu" >$daemon_record/before
	printf '{"live-restore": true, "mtu": %d, "log-driver": "json-file", "log-opts": {"max-size": "20m", "max-file": "3"}}\n' \
		"$mtu" | tee $daemon_record/written >$daemon_json
fi
# Once apt has unpacked the engine, the next run finishes the installation.
roll_back() {
	if has dockerd; then return; fi
	if cmp -s $daemon_record/written $daemon_json; then rm -r $daemon_record $daemon_json; fi
	rm $installing_docker
	rmdir --ignore-fail-on-non-empty /etc/docker
}
trap roll_back EXIT
install_packages Docker $packages
trap - EXIT
rm $installing_docker
