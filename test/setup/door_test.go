package setup_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/providers/contracttest"
	"github.com/asctl/as/test/rig"
	"github.com/asctl/as/test/tier"
)

const (
	virtualIP  = "10.0.0.100"
	balancerIP = "10.0.0.5"
	forged     = "203.0.113.7"
)

// newDoorSite boots a rig with hosts of Debian 13, in which the name of the shop resolves to one address.
func newDoorSite(t *testing.T, address string, hosts ...int) *site {
	t.Helper()
	s := newSite(t)
	var err error
	s.nodes, err = s.BootDebian13(s.Context(), hosts...)
	s.must(err)
	s.resolveTo(shop, address)
	return s
}

func (s *site) resolveTo(name, address string) {
	s.must(s.Resolve(s.Context(), name, &rig.Machine{Address: address}))
}

func TestVisitorsOfAVirtualAddress(t *testing.T) {
	tier.Soak(t, "front-door")
	s := newDoorSite(t, virtualIP, 1, 2, 3)
	s.step("three commands", func(s *site) {
		s.you(s.up()+" --virtual-ip "+virtualIP, "install keepalived", "applications: A "+virtualIP+"\n")
		s.deployEverywhere()
		s.secondRunChangesNothing()
	})
	s.try("a container on the holder calls its own site", func(s *site) {
		s.match(s.on(s.holder(virtualIP), `pid=$(docker inspect -f '{{.State.Pid}}' $(docker ps -qf label=as.instance | head -n 1))
			printf 'GET / HTTP/1.0\r\nHost: %s\r\n\r\n' "$1" |
				nsenter -n -t $pid timeout 5 openssl s_client -quiet -servername "$1" -connect "$2:443" || true`,
			shop, virtualIP), "200 OK")
	})
	s.followTable(virtualIP, (*site).wantOneMove, func(s *site) *rig.Machine { return s.holder(virtualIP) })
	holder := s.holder(virtualIP)
	s.try("the holder shuts down", func(s *site) {
		s.wantOneMove(s.visitDuring(shop, virtualIP, func() {
			s.on(holder, "systemctl stop asserver as-virtual-ip") // in the order of a shutdown
		}))
	})
	s.try("its host is replaced", func(s *site) { s.replacementLeavesAddress(holder) })
}

func (s *site) replacementLeavesAddress(old *rig.Machine) {
	s.setPort(old, "nomaster")
	old.PowerOff()
	s.await(s.You, listHosts, old.Name+" UNREACHABLE")
	fourth, err := s.BootDebian13(s.Context(), 4)
	s.must(err)
	s.nodes[slices.Index(s.nodes, old)] = fourth[0]
	holder := s.holder(virtualIP)
	s.wantNoFailure(s.visitDuring(shop, virtualIP, func() {
		s.you("asctl cluster replace-host --yes "+old.Name+" "+rig.Logins(fourth...), "start keepalived")
	}))
	s.wantHolder(holder)
	s.match(s.on(holder, "cat /etc/as/virtual-ip/keepalived.conf"), "10.0.0.14 # node h4")
	s.you(s.up(), "nothing to change")
}

// haproxyHead has HAProxy's default health checks: every 2 s, down after three, and up after two.
const haproxyHead = `defaults
  timeout connect 1s
  timeout client 1m
  timeout server 1m
  option redispatch 1
  option httpchk GET /_as/ready
  source ` + balancerIP + "\n"

const (
	haproxyTCP = haproxyHead + `listen web
  mode tcp
  bind ` + balancerIP + `:80,` + balancerIP + `:443
  default-server send-proxy-v2 check port 80 check-send-proxy
  server h1 10.0.0.11
  server h2 10.0.0.12
  server h3 10.0.0.13
`
	haproxyHTTP = haproxyHead + `listen web
  mode http
  bind ` + balancerIP + `:443 ssl crt /srv/both.pem
  option forwardfor
  http-request set-header X-Forwarded-Proto https
  default-server check
  server h1 10.0.0.11:80
  server h2 10.0.0.12:80
  server h3 10.0.0.13:80
`
)

func TestVisitorsBehindABalancer(t *testing.T) {
	tier.Soak(t, "front-door")
	contracttest.NeedProgram(t, "haproxy", "haproxy")
	s := newDoorSite(t, balancerIP, 1, 2, 3)
	s.on(s.Services, `ip address add "$1/24" dev lan; cat /srv/server.pem /srv/server-key.pem >/srv/both.pem`, balancerIP)
	s.startHAProxy(haproxyTCP)
	s.step("three commands", func(s *site) {
		s.you(s.up()+" --behind "+balancerIP+"/32 --proxy-protocol", "with the PROXY protocol", "GET /_as/ready")
		s.awaitReady(balancerIP)
		s.deployEverywhere()
		s.secondRunChangesNothing()
	})
	s.followTable(balancerIP, (*site).wantNoFailure, func(s *site) *rig.Machine {
		leader, _ := s.roles()
		return leader
	})
	s.try("the balancer terminates TLS", func(s *site) {
		s.you(s.up()+" --proxy-protocol=false", "HTTP to port 80")
		s.startHAProxy(haproxyHTTP)
		s.await(s.You, "curl -fsS https://"+shop+"/", " v1$")
		s.clientIsKnown()
		s.you("curl -si -H 'X-Forwarded-Proto: https' -H 'Host: "+shop+"' http://10.0.0.11/", "308")
	})
}

func (s *site) startHAProxy(configuration string) {
	s.on(s.Services, `printf %s "$1" >/srv/haproxy.cfg; haproxy -c -f /srv/haproxy.cfg
		systemctl restart balancer || systemd-run -u balancer haproxy -db -f /srv/haproxy.cfg`, configuration)
}

// awaitReady asks as a cloud's check does, by address and without a host name.
func (s *site) awaitReady(address string) {
	s.Helper()
	s.await(s.You, "curl -s -m 2 -0 -H Host: -o /dev/null -w '%{http_code}' http://"+address+"/_as/ready", "^200$")
}

// deployEverywhere runs the shop on each of the three hosts.
func (s *site) deployEverywhere() {
	s.Helper()
	s.deployShop()
	s.you("asctl group update shop --min 3 --wait")
	s.match(s.on(s.You, hostsOf("shop")), "h1", "h2", "h3")
}

// followTable takes a front door through the events that visitors should not notice. checkRestart judges a restart of
// all nodes, and central returns the node whose loss matters most.
func (s *site) followTable(address string, checkRestart func(*site, visits), central func(*site) *rig.Machine) {
	another := func(s *site) *rig.Machine {
		return s.nodes[(slices.Index(s.nodes, central(s))+1)%len(s.nodes)]
	}
	s.try("the program sees the client", func(s *site) {
		s.clientIsKnown()
		s.forgedProxyLineFails(address)
	})
	s.try("all nodes restart", func(s *site) {
		s.on(s.You, newBinary)
		checkRestart(s, s.visitDuring(shop, address, func() { s.you(s.up()) }))
		s.checkUpgraded()
	})
	s.try("two of three are cut off", func(s *site) { s.thirdServesAlone(address, another(s)) })
	s.try("the central host loses power", func(s *site) { s.losePower(address, central(s)) })
	s.try("another host loses power", func(s *site) { s.losePower(address, another(s)) })
	s.try("a certificate is ordered and renewed", func(s *site) { s.certificateIsRenewed(address) })
}

func (s *site) clientIsKnown() {
	const want = "^X-Forwarded-For: 10.0.0.10\nX-Forwarded-Proto: https\nX-Real-IP: 10.0.0.10\n$"
	s.you("curl -fsS https://"+shop+"/client", want)
	s.you("curl -fsS -H 'X-Forwarded-For: "+forged+"' -H 'X-Real-IP: "+forged+"' -H 'X-Forwarded-Proto: http' "+
		"https://"+shop+"/client", want)
}

// forgedProxyLineFails sends one through the front door, and one past it.
func (s *site) forgedProxyLineFails(address string) {
	for _, to := range []string{address, s.nodes[0].Address} {
		s.match(s.on(s.You, `bash -c 'exec 3<>/dev/tcp/$0/80
			printf "PROXY TCP4 $1 $0 1 80\r\nGET /client HTTP/1.0\r\nHost: $2\r\nX-Forwarded-Proto: https\r\n\r\n" >request
			cat request >&3 # in one write, since the node may close after the first line
			head -n 1 <&3' "$@"`, to, forged, shop), "400 Bad Request")
	}
}

// setPort changes a host's port of the switch: "nomaster" drops its packets, "down" also takes the carrier, and
// connected undoes both.
func (s *site) setPort(host *rig.Machine, state string) {
	s.Helper()
	s.on(s.Services, "ip link set port"+strings.TrimPrefix(host.Address, "10.0.0.")+" "+state)
}

const connected = "master lan up"

// awaitRecovery waits until the cluster is whole, and the front door can have noticed that.
func (s *site) awaitRecovery() {
	s.Helper()
	s.awaitHealthy()
	s.await(s.You, hostsOf("shop"), `^(h\d ?){3}$`)
	time.Sleep(6 * time.Second)
}

func (s *site) thirdServesAlone(address string, third *rig.Machine) {
	s.awaitRecovery()
	others := slices.DeleteFunc(slices.Clone(s.nodes), func(m *rig.Machine) bool { return m == third })
	all := s.visitDuring(shop, address, func() {
		for _, host := range others {
			s.setPort(host, "nomaster")
		}
		time.Sleep(20 * time.Second)
	})
	for _, host := range others {
		s.setPort(host, connected)
	}
	// HAProxy needs 12 s to take silent nodes out. Until then, all attempts of a request can go to those two.
	settled := all[0].start.Add(15 * time.Second)
	s.wantNoFailure(all.where(func(v visit) bool { return v.start.After(settled) }))
	s.awaitRecovery() // until their next advertisement, all three have a virtual address
}

func (s *site) losePower(address string, host *rig.Machine) {
	s.awaitRecovery()
	s.Logf("%s loses power; the shop runs on %s", host.Name, s.on(s.You, hostsOf("shop")))
	at := slices.Index(s.nodes, host)
	powerOn := func() {}
	s.wantShortOutage(s.visitDuring(shop, address, func() {
		s.setPort(host, "nomaster") // or its kernel, which is ours, would close its connections
		boot, err := s.CutPower(at + 1)
		s.must(err)
		powerOn = func() {
			s.nodes[at], err = boot(s.Context())
			s.must(err)
		}
		time.Sleep(15 * time.Second)
	}))
	s.wantNoFailure(s.visitDuring(shop, address, func() {
		powerOn()
		s.awaitHealthy()
	}))
}

func (s *site) certificateIsRenewed(address string) {
	const name = "blog.example.com"
	s.awaitRecovery()
	s.must(s.StartAuthority(s.Context(), time.Minute))
	s.resolveTo(name, address)
	s.writeManifest("blog", "image: "+rig.Image+":2")
	s.you("asctl apply -f blog.yaml --wait")
	client := s.visitor(name, address, false)
	first, err := post(client, name)
	s.must(err)
	s.wantNoFailure(s.visitDuring(name, address, func() {
		deadline := time.Now().Add(rig.Timeout)
		for serial := first; serial == first; time.Sleep(time.Second) {
			serial, err = post(client, name)
			s.must(err)
			if time.Now().After(deadline) {
				s.Fatal("the certificate was not renewed")
			}
		}
	}))
}
