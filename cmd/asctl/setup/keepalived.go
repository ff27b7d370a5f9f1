package setup

import (
	"cmp"
	"fmt"
	"hash/crc32"
	"maps"
	"net"
	"net/netip"
	"regexp"
	"slices"
	"strings"
)

// keepalivedUnit runs beside the package's own unit, with other PID files. It stops before asserver does, so the address
// leaves a host that shuts down. It is retried until the host has its own address, which DHCP may bring late: keepalived
// would never bind to it afterwards. ExecStopPost is for a keepalived that was killed.
const keepalivedUnit = `[Unit]
Description=Virtual address of AS
Wants=network-online.target
After=network-online.target asserver.service
StartLimitIntervalSec=0

[Service]
Type=notify
RuntimeDirectory=as-virtual-ip
ExecStartPre=/bin/sh -c 'ip -o address show to %s -tentative | grep -q .'
ExecStart=keepalived --dont-fork --vrrp --use-file /etc/as/virtual-ip/keepalived.conf \
  --pid /run/as-virtual-ip/main.pid --vrrp_pid /run/as-virtual-ip/vrrp.pid
ExecReload=/bin/sh -c 'kill -HUP $MAINPID'
Restart=always
RestartSec=1
ExecStopPost=-ip address flush to %s

[Install]
WantedBy=multi-user.target
`

// keepalivedConfig has these reasons:
//   - With advert_int 0.5, a silent holder is replaced within 2 s.
//   - nopreempt keeps the address where it is, since each move breaks connections.
//   - The priorities differ, so that only one node takes an address that has become free.
//   - After a partition, the neighbors know the wrong holder. The last two global keys correct that.
//   - The address has no subnet, so the kernel never chooses it as the source for other hosts.
const keepalivedConfig = `# Written by "asctl cluster up", which also overwrites changes.
global_defs {
  enable_script_security
  script_user as
  dynamic_interfaces
  vrrp_version 3
  vrrp_priority -20
  vrrp_higher_prio_send_advert true
  vrrp_garp_master_refresh 5
}
vrrp_script as_serves {
  script "/bin/bash /etc/as/virtual-ip/check"
  interval 1
  timeout 3
  fall 2
  rise 2
  init_fail
}
vrrp_instance as {
  state BACKUP
  nopreempt
  advert_int 0.5
  interface %s
  virtual_router_id %d
  priority %d
  unicast_src_ip %s
  unicast_peer {
%s  }
  virtual_ipaddress {
    %s
  }
  track_script {
    as_serves
  }
}
`

// keepalivedCheck needs only bash. It accepts a redirect, which is how an asserver without ready-path shows that it serves.
const keepalivedCheck = `# Succeeds if this node serves the pool "web".
exec 3<>%s || exit 1
printf %%s %s >&3
read -r -t 2 _ status _ <&3
[[ $status == [23]?? ]]
`

// keepalivedFiles are what AS's keepalived has on one node.
type keepalivedFiles struct{ unit, config, check string }

func (f keepalivedFiles) checksum() string { return checksum([]byte(f.unit + f.config + f.check)) }

// routerID returns the number that tells this address's VRRP from that of another keepalived on the same hosts. It avoids
// the low numbers, which people choose. Clusters on other hosts may have the same one, since unicast never reaches them.
func routerID(address netip.Addr) int {
	const first, count = 128, 127
	return first + int(crc32.ChecksumIEEE(address.AsSlice())%count)
}

func (u *up) keepalivedFilesOf(n *node) keepalivedFiles {
	const highest, distance = 250, 30
	address := u.Door.virtualIP()
	alone := netip.PrefixFrom(address, address.BitLen())
	link, _ := n.linkTo(address) // checkLink has passed
	ids := slices.Sorted(maps.Keys(u.peers))
	var peers strings.Builder
	for _, id := range ids {
		if id != n.id {
			fmt.Fprintf(&peers, "    %s # node %s\n", u.peers[id], id)
		}
	}
	if peers.Len() == 0 {
		fmt.Fprintf(&peers, "    %s # itself: without a peer, keepalived would use multicast\n", address)
	}
	priority := max(1, highest-distance*slices.Index(ids, n.id))
	return keepalivedFiles{
		unit:   fmt.Sprintf(keepalivedUnit, link.Addr(), alone),
		config: fmt.Sprintf(keepalivedConfig, link.device, routerID(address), priority, link.Addr(), &peers, alone),
		check:  u.checkScript(n.config.web),
	}
}

func (u *up) checkScript(web webPool) string {
	host, port, _ := net.SplitHostPort(web.RedirectFrom) // checkLink has passed
	address, err := netip.ParseAddr(host)
	if err != nil || address.IsUnspecified() {
		address = netip.AddrFrom4([4]byte{127, 0, 0, 1})
	}
	request := fmt.Sprintf("GET %s HTTP/1.0\r\nHost: localhost\r\n\r\n", cmp.Or(web.ReadyPath, readyPath))
	expectsHeader := web.ProxyProtocol || u.Door.hasProxyProtocol()
	if expectsHeader && web.trusts(address) {
		request = "PROXY UNKNOWN\r\n" + request
	}
	return fmt.Sprintf(keepalivedCheck, quote("/dev/tcp/"+address.String()+"/"+port), quote(request))
}

var peerLine = regexp.MustCompile(`(?m)^ +(\S+) # node (\S+)$`)

// readPeers returns the peers in a file of keepalivedConfig, by id.
func readPeers(config string) map[string]netip.Addr {
	peers := map[string]netip.Addr{}
	for _, match := range peerLine.FindAllStringSubmatch(config, -1) {
		if address, err := netip.ParseAddr(match[1]); err == nil {
			peers[match[2]] = address
		}
	}
	return peers
}
