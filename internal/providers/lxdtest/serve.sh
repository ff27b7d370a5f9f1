# Starts LXD on a host of hosttest. Arguments: its directory, its number, and the server of Incus to start that.
cd "$1"
umask 022
chmod 711 .
export LXD_DIR=$PWD/lxd LXD_CONF=$PWD/client
server=lxd
init='lxd init'
cloud_init=/opt/cloud-init # where its package is unpacked
if [ -n "${3-}" ]; then
	export INCUS_DIR=$LXD_DIR INCUS_CONF=$LXD_CONF
	lxc() { incus "$@"; }
	server=$3
	init='incus admin init'
	cloud_init=
fi
unset {http,https,all}_proxy {HTTP,HTTPS,ALL}_PROXY

# At each start, LXD calls a public image server. It gets no route, no resolver and no proxy for that.
ip route delete default
ip route add 198.18.0.0/15 via "198.19.$2.1"
echo 'nameserver 127.0.0.1' >resolv.conf
mount --bind resolv.conf /etc/resolv.conf

# LXD looks for its bridge in /sys, which must show this network namespace, and keep the cgroups.
mkdir cgroups usr
mount --rbind /sys/fs/cgroup cgroups
mount -t sysfs sysfs /sys
mount --rbind cgroups /sys/fs/cgroup

# The machines share the programs of this one, so that an image is built and copied in no time.
if [ -n "$cloud_init" ]; then
	mount -t overlay overlay -o lowerdir=$cloud_init/usr:/usr usr
else
	mount --bind /usr usr
fi

# LXD reads a map without its lock when guests ask for their user data. On several cores, two guests can crash it.
GOMAXPROCS=1 setsid $server --group root >log 2>&1 &
$server waitready --timeout 60 || { cat log >&2 && exit 1; }
$init --preseed <<END
config: {core.proxy_https: "http://127.0.0.1:1", images.auto_update_interval: "0"}
storage_pools: [{name: default, driver: dir}]
networks:
  - name: br0
    type: bridge
    # Without no-ping, a lease takes three seconds.
    config: {ipv4.address: 198.18.$2.1/24, ipv4.nat: "false", ipv6.address: none, raw.dnsmasq: no-ping}
profiles:
  - name: default
    config: {security.nesting: "true", raw.lxc: "lxc.mount.auto = cgroup:rw:force"} # for Docker
    devices:
      root: {type: disk, path: /, pool: default}
      usr: {type: disk, path: /usr, source: $PWD/usr, readonly: "true"}
      eth0: {type: nic, name: eth0, network: br0}
END
