package setup_test

import (
	"strings"
	"testing"

	"github.com/asctl/as/internal/providers/contracttest"
	"github.com/asctl/as/test/rig"
	"github.com/asctl/as/test/tier"
)

// The rig's internet is a network that is reserved for documentation.
const (
	publicIP  = "203.0.113.11"
	privateIP = "10.255.254.1"
)

func TestOneServerWithOnlyAPublicAddress(t *testing.T) {
	tier.Soak(t, "setup")
	for program, debian := range stackPrograms {
		contracttest.NeedProgram(t, program, debian)
	}
	s := newDoorSite(t, publicIP, 1)
	s.on(s.Services, "ip address add 203.0.113.1/24 dev lan")
	s.on(s.You, "ip address add 203.0.113.10/24 dev eth0")
	s.moveToInternet()
	s.must(s.nodes[0].Install(s.Context(), "ufw"))
	s.step("the stack starts", func(s *site) {
		s.prepareStack()
		s.on(s.Services, `echo host all all "$1/32" trust | tee -a /etc/postgresql/*/stack/pg_hba.conf
			psql "$2" -c 'select pg_reload_conf()'`, publicIP, databaseServer+"shop")
		s.startStackAlone()
		s.await(s.You, getShop, "^v1$")
		s.you(getShop + "enqueue/1") // through Redis
		s.secondRunChangesNothing()
	})
	s.try("no container is reachable", (*site).containersAreClosed)
	s.try("a reboot", func(s *site) {
		var err error
		s.nodes[0], err = s.Reboot(s.Context(), 1)
		s.must(err)
		s.moveToInternet()
		s.await(s.You, getShop+"enqueue/1 && echo served", "served")
		s.containersAreClosed()
		s.you(s.up(), "nothing to change")
	})
	s.try("the rules for ufw are enough", func(s *site) {
		s.on(s.nodes[0], "ufw allow 22,7400/tcp; ufw --force enable")
		output, err := s.terminal(s.up(), func(string) {})
		s.must(err)
		s.match(output, "docker0 to any port .*7500")
		for line := range strings.Lines(output) {
			if strings.HasPrefix(line, "ufw ") {
				s.on(s.nodes[0], line)
			}
		}
		s.you(getShop + "enqueue/1")
		s.you("asctl job run worker -- redis-cli -h redis ping", "NOAUTH")
		s.you(`asctl job run worker -- python3 -c 'import socket; socket.create_connection(("as.internal", 7500), 5)'`)
	})
	s.try("growth is refused", func(s *site) {
		more, err := s.BootDebian13(s.Context(), 2, 3)
		s.must(err)
		s.refused(s.up()+" --yes "+rig.Logins(more...), "cannot grow")
		s.you("asctl host add --dry-run "+rig.Logins(more[0]), "cannot use as.internal")
	})
}

// moveToInternet replaces the address of the only node.
func (s *site) moveToInternet() {
	host := s.nodes[0]
	s.on(host, `ip -4 address flush dev eth0; ip address add "$1/24" dev eth0; ip route add default via 203.0.113.1`, publicIP)
	host.Address = publicIP
	s.must(s.TrustHostKey(s.Context(), host))
}

// containersAreClosed tries the published ports and the private pools from the server's own subnet, at both addresses.
func (s *site) containersAreClosed() {
	published := s.on(s.nodes[0], `docker ps --format '{{.Ports}}' | grep -o '[^ ]*->' | tr -d '>-'`)
	s.match(published, `^(`+privateIP+`:\d+\s*){2,}$`)
	s.on(s.You, `ip route replace "$1" via "$2"`, privateIP, publicIP)
	const connect = `timeout 1 bash -c 'exec 3<>/dev/tcp/$0/$1' "$@" 2>/dev/null && echo open || echo closed`
	for port := range strings.FieldsSeq(strings.ReplaceAll(published, privateIP+":", "") + " 7490 7500") {
		for _, address := range []string{publicIP, privateIP} {
			s.match(address+":"+port+" "+s.on(s.You, connect, address, port), "closed")
		}
	}
	// Redis and the relay of its name, in each of their networks.
	addresses := s.on(s.nodes[0], `docker inspect -f '{{range .NetworkSettings.Networks}}{{.IPAddress}} {{end}}' `+
		`$(docker ps -qf expose=6379) $(docker ps -qf label=as.relay=redis)`)
	s.match(addresses, `^([\d.]+\s*){2,}$`)
	for address := range strings.FieldsSeq(addresses) {
		s.on(s.You, `ip route replace "$1" via "$2"`, address, publicIP)
		s.match(address+" "+s.on(s.You, connect, address, "6379"), "closed")
	}
	s.match(s.on(s.You, connect, publicIP, "443"), "open")
}
