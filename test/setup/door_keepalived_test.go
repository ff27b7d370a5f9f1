package setup_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/test/rig"
	"github.com/asctl/as/test/tier"
)

// ownKeepalived is a keepalived that the host's owner runs for something else.
const ownKeepalived = `printf '%s\n' 'vrrp_instance mine {' 'interface eth0' 'virtual_router_id 51' 'priority 100' \
		'virtual_ipaddress {' 10.0.0.200 '}' '}' >/etc/keepalived/keepalived.conf
	systemctl restart keepalived`

func TestAVirtualAddressHasOneHolder(t *testing.T) {
	tier.Soak(t, "front-door")
	s := newDoorSite(t, virtualIP, 1, 2, 3)
	all := s.nodes
	s.must(all[0].Install(s.Context(), "keepalived"))
	s.on(all[0], ownKeepalived)
	s.await(all[0], "ip address", "10.0.0.200")
	checkOwn := s.unchanged("systemctl show -p InvocationID keepalived; ip -o address show to 10.0.0.200", all[0])
	s.try("refusals", (*site).wrongAddressesAreRefused)
	s.step("one node", func(s *site) {
		s.you(rig.ClusterUp + rig.Logins(all[0]) + " --virtual-ip " + virtualIP)
		s.awaitReady(virtualIP)
	})
	s.step("growth with a firewall that blocks VRRP", func(s *site) {
		const rule = " INPUT -p 112 -j DROP"
		s.must(all[2].Install(s.Context(), "iptables"))
		s.on(all[2], "iptables -A"+rule)
		s.exits("1", s.up()+" --yes", "10.0.0.11 and 10.0.0.13 have all taken", "protocol 112")
		s.wantHolder(all[0])
		s.on(all[2], "iptables -D"+rule)
		s.you(s.up())
		s.wantHolder(all[0])
		s.secondRunChangesNothing()
	})
	s.try("it is no host's own address", func(s *site) {
		s.on(s.You, `sed -n "s/^$1 /$2 /p" .ssh/known_hosts >more; cat more >>.ssh/known_hosts`, all[0].Address, virtualIP)
		s.refused(rig.ClusterUp+"root@"+virtualIP+" "+rig.Logins(all[1:]...), "is the virtual address")
		s.refused("asctl host add "+rig.Logins(all[0])+" --address "+virtualIP, "must be one of its own")
	})
	s.try("it is deleted from the interface", func(s *site) {
		s.on(s.holder(virtualIP), `ip address delete "$1/32" dev eth0`, virtualIP)
		time.Sleep(5 * time.Second)
		s.wantHolder(s.holder(virtualIP))
	})
	s.try("the holder is frozen", func(s *site) { s.holderComesBack("nomaster") })
	s.try("the holder's cable is pulled", func(s *site) { s.holderComesBack("down") })
	s.try("asserver is stopped on the holder", (*site).addressDoesNotMoveBack)
	s.try("a host gets its own address late", (*site).lateAddressIsAwaited)
	s.try("IPv6", (*site).addressChangesToIPv6)
	s.try("it is taken back", func(s *site) {
		s.you(s.up() + " --virtual-ip none")
		for _, node := range s.nodes {
			s.match(s.on(node, "ip -o address | grep -c '[.:]100/' || true; ls /etc/as /etc/systemd/system | grep virtual || true"), "^0$")
		}
		s.secondRunChangesNothing()
	})
	checkOwn()
}

func (s *site) wrongAddressesAreRefused() {
	s.refused(s.up()+" --virtual-ip 10.0.1.100", `none of its subnets, \[10.0.0.0/24`)
	s.refused(s.up()+" --virtual-ip 10.0.0.12", "10.0.0.12 is its own address")
	s.refused(s.up()+" --virtual-ip 10.0.0.2", "in use by the machine with the MAC address 02:00:00:00:00:01")
	s.must(s.nodes[1].Install(s.Context(), "docker.io", "docker-cli")) // so that only keepalived needs apt
	s.on(s.nodes[2], "touch /var/log/dpkg.log")
	unblock, err := s.nodes[1].BlockApt(s.Context())
	s.must(err)
	defer func() { s.must(unblock()) }()
	s.refused(s.up()+" --virtual-ip "+virtualIP, "10.0.0.12: .*apt-get cannot install keepalived")
	s.match(s.on(s.You, "grep -c virtual-ip "+clusterDirectory+"/cluster.yaml || true"), "^0$")
}

// holder returns the only node that has an address.
func (s *site) holder(address string) *rig.Machine {
	s.Helper()
	var holders []*rig.Machine
	var logs strings.Builder
	for _, node := range s.nodes {
		if s.on(node, `ip -o address show to "$1"`, address) != "" {
			holders = append(holders, node)
		}
		fmt.Fprintln(&logs, s.on(node, "journalctl -q -n 20 -u as-virtual-ip"))
	}
	if len(holders) != 1 {
		s.Fatalf("%d nodes have %s:\n%s", len(holders), address, &logs)
	}
	return holders[0]
}

// wantHolder checks that only this node has the virtual address, and that your computer knows it.
func (s *site) wantHolder(want *rig.Machine) {
	s.Helper()
	if got := s.holder(virtualIP); got != want {
		s.Errorf("%s has the address, want %s", got.Name, want.Name)
	}
	s.on(s.You, `curl -fsS -m 2 "http://$1/_as/ready"`, virtualIP)
	s.match(s.on(s.You, `ip neigh show to "$1"`, virtualIP), s.on(want, "ip -br link show eth0 | awk '{print $3}'"))
}

func (s *site) holderComesBack(state string) {
	first := s.holder(virtualIP)
	s.setPort(first, state)
	time.Sleep(10 * time.Second)
	s.awaitReady(virtualIP)
	s.setPort(first, connected)
	time.Sleep(5 * time.Second)
	s.wantHolder(s.holder(virtualIP))
	for _, node := range s.nodes {
		s.match(s.on(node, "ip route get 10.0.0.10"), "src "+node.Address)
	}
	s.awaitHealthy()
	s.you(s.up(), "nothing to change")
}

func (s *site) addressDoesNotMoveBack() {
	first := s.holder(virtualIP)
	s.on(first, "systemctl stop asserver")
	second := s.holder(virtualIP)
	if second == first {
		s.Error("the address stays on a node that does not serve")
	}
	s.on(first, "systemctl start asserver")
	s.awaitReady(first.Address)
	time.Sleep(6 * time.Second)
	s.wantHolder(second)
}

// lateAddressIsAwaited starts keepalived as a boot does on which DHCP is slow.
func (s *site) lateAddressIsAwaited() {
	late := s.nodes[2]
	s.on(late, `systemctl stop as-virtual-ip; ip address delete "$1/24" dev eth0
		systemctl start --no-block as-virtual-ip; sleep 3
		ip address add "$1/24" dev eth0; ip route replace default via 10.0.0.1`, late.Address)
	for _, other := range s.nodes[:2] {
		s.on(other, "systemctl stop as-virtual-ip")
		defer s.on(other, "systemctl start as-virtual-ip")
	}
	s.await(late, "ip -o address", virtualIP)
	s.awaitHealthy()
	s.wantHolder(late)
}

func (s *site) addressChangesToIPv6() {
	const address = "fd00::100"
	for _, m := range append([]*rig.Machine{s.You}, s.nodes...) {
		s.on(m, `ip address add "fd00::${1##*.}/64" dev eth0 nodad`, m.Address)
	}
	s.refused(s.up()+" --virtual-ip fd00::10", "in use")
	s.you(s.up()+" --virtual-ip "+address, "AAAA "+address)
	s.awaitReady("[" + address + "]")
	first := s.holder(address)
	s.match(s.on(first, "ip route get fd00::10"), "src fd00::1[123] ")
	s.setPort(first, "nomaster")
	time.Sleep(3 * time.Second)
	s.on(s.You, `curl -fsS -m 2 "http://[$1]/_as/ready"`, address)
	s.setPort(first, connected)
	s.awaitHealthy()
	s.secondRunChangesNothing()
}
