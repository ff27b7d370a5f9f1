package setup_test

import (
	"flag"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/providers/lxdtest"
	"github.com/asctl/as/test/tier"
)

var idleTime = flag.Duration("compose.idle", 3*time.Minute, "for how long a connection is idle in TestCompose, at least")

const (
	notesDatabase = "postgres://notes:correct-horse@db/notes"
	// clientManifest runs one psql on h3, which reads a pipe and never reconnects. The database is on h1.
	clientManifest = `kind: Configuration
metadata: {name: client}
spec:
  provider: containers
  image: postgres:15
  hostSelector: {role: client}
  command: [sh, -c, "mkfifo /tmp/in; exec psql -At ` + notesDatabase + ` <>/tmp/in"]
---
kind: Group
metadata: {name: client}
spec: {minSize: 1, maxSize: 1, configuration: client}`
)

// heldConnection is a connection to PostgreSQL by its service name.
type heldConnection struct {
	backend   string // the process of the server
	idleSince time.Time
}

func (s *site) holdConnection() *heldConnection {
	s.you("asctl host update containers/h3 --label role=client")
	s.you("asctl -n notes apply --wait -f - <<END\n" + clientManifest + "\nEND")
	return &heldConnection{backend: s.askBackend("first"), idleSince: time.Now()}
}

// askBackend returns the process id that the client's connection has at the server.
func (s *site) askBackend(mark string) string {
	s.Helper()
	s.on(s.You, `asctl -n notes instance exec client -- sh -c "echo \"select '$1', pg_backend_pid();\" >/tmp/in"`, mark)
	answer := "asctl -n notes instance logs client | sed -n 's/.*" + mark + "|//p'"
	s.await(s.You, answer, `^\d+$`)
	return s.on(s.You, answer)
}

func (c *heldConnection) checkAfterIdling(s *site) {
	time.Sleep(time.Until(c.idleSince.Add(*idleTime)))
	s.Logf("backend %s has been idle for %s", c.backend, time.Since(c.idleSince).Round(time.Second))
	s.match(s.askBackend("second"), "^"+c.backend+"$")
}

// namesWorkAfterReboot reboots the client's host while the other nodes are stopped. Without a leader, only Docker can
// start a container there.
func (*heldConnection) namesWorkAfterReboot(s *site) {
	network := s.on(s.nodes[2], "docker network ls --format '{{.Name}}' --filter label=as.namespace=notes")
	others := s.nodes[:2]
	for _, node := range others {
		s.on(node, "systemctl stop asserver")
	}
	defer func() {
		for _, node := range others {
			s.on(node, "systemctl start asserver")
		}
		s.awaitHealthy()
		s.await(s.You, "curl https://"+notes+"/", "notes: 2$")
	}()
	rebooted, err := s.Reboot(s.Context(), 3)
	s.must(err)
	s.nodes[2] = rebooted
	s.await(rebooted, "docker run --rm --network "+network+" $(docker images -q postgres) "+
		"psql -At "+notesDatabase+" -c 'select count(*) from notes_note'", "^2$")
}

// rentedProject has a service that fits only on a rented host. Its first act is to use a name, and it does not retry.
const rentedProject = `name: rented
services:
  redis: {image: "redis:7", restart: always, volumes: [data:/data]}
  client:
    image: redis:7
    restart: always
    mem_limit: 1g
    init: true
    depends_on: [redis]
    command: sh -ec 'test "$$(redis-cli -h redis incr starts)" = 1; exec sleep 3600'
    x-as: {group: {minSize: 0, maxSize: 2}}
volumes: {data: }`

func TestRentedHostResolvesServiceNames(t *testing.T) {
	tier.Soak(t, "compose")
	s := elasticSite{site: newSite(t, 1, 2, 3)}
	s.needLimits()
	s.must(s.Services.InNetwork(func() error { s.cloud = lxdtest.New(t, 1); return nil }))
	s.step("cloud and cluster", func(s elasticSite) {
		s.must(s.PushOfficial(s.Context(), "redis:7"))
		s.you(s.up())
		s.followRecipe("Prepare the cluster")
		s.follow("Prepare the cloud")
		s.connectCloud()
		s.follow("Add the provider")
		s.follow("Create the host group")
		s.you("for host in h1 h2 h3; do asctl host update containers/$host --reserved-memory-mib 3300; done")
	})
	s.step("the first container resolves a name", func(s elasticSite) {
		s.on(s.You, `echo "$1" >compose.yaml`, rentedProject)
		s.you("asctl apply -f compose.yaml --wait")
		s.you("asctl -n rented group set-desired client 1 --wait")
		s.await(s.You, "asctl -n rented instance exec redis -- redis-cli get starts", "^1$")
		s.you(`asctl -n rented instance list client --all --jq '.instances[] | .state + " " + .host'`, `^IN_SERVICE i-\w+\n$`)
		s.awaitMachines(1)
		s.you("asctl -n rented group set-desired client 0 --wait")
	})
	s.step("a kept volume is taken home", elasticSite.keptVolumeLeavesRentedHost)
	s.step("the host is given back", func(s elasticSite) {
		s.you("sed 's/provider: containers/&, scaleInAfter: 1s, namespaces: [rented]/' hosts.yaml | asctl apply -f -")
		s.awaitMachines(0)
		s.await(s.You, listHosts, "^h1 READY, h2 READY, h3 READY$")
		s.you("asctl -n rented group refresh cache --all --fast --wait")
		s.you("asctl -n rented instance exec cache -- redis-cli get mark", "(?m)^kept$")
		s.doctorIsClean()
	})
}

// keptVolumeLeavesRentedHost follows the advice of doctor for a service that has asked for a rented host.
func (s elasticSite) keptVolumeLeavesRentedHost() {
	const inProject = "export AS_NAMESPACE=rented; "
	s.you("sed 's/provider: containers/&, labels: {role: cache}, namespaces: [rented]/' hosts.yaml | asctl apply -f -")
	s.on(s.You, `echo "$1" >cache.yaml`,
		`services: {cache: {image: "redis:7", restart: always, mem_limit: 1g, x-as: {hostSelector: {role: cache}}}}`)
	s.you("asctl apply -f compose.yaml -f cache.yaml --wait")
	s.you(inProject+hostsOf("cache"), `^i-\w+\n$`)
	s.you(inProject + "asctl instance exec cache -- redis-cli set mark kept")
	s.await(s.You, inProject+"asctl doctor || true", "VOLUME_ON_RENTED_HOST")

	s.you("asctl host update containers/h2 --reserved-memory-mib 256 --label role=cache")
	advice := s.on(s.You, inProject+`{ asctl doctor -o json || true; } | grep -o 'asctl [^"]*volume move [^"]* HOST'`)
	s.you(inProject + strings.Replace(advice, "HOST", "h2 --wait", 1))
	s.you(inProject+hostsOf("cache"), "^h2\n$")
	s.you(inProject+"asctl instance exec cache -- redis-cli get mark", "(?m)^kept$")
}
