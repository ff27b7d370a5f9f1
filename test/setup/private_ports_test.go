package setup_test

import (
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/providers/contracttest"
	"github.com/asctl/as/internal/providers/lxdtest"
	"github.com/asctl/as/test/binaries"
	"github.com/asctl/as/test/rig"
	"github.com/asctl/as/test/tier"
)

const (
	// lastWithOpenPorts is version 0.7.0.
	lastWithOpenPorts = "fcc41308902cf405c1f378c48125796152515e03"

	// redisProject has a Redis without a password on h1, and a client on each host.
	redisProject = `services:
  redis:
    image: redis:7
    restart: always
    mem_limit: 64m
    environment: {VERSION: "1"}
    x-as: {hostSelector: {role: redis}, group: {rollout: {checkpointDelay: 1s, bakeTime: 1s}}}
  client:
    image: redis:7
    restart: always
    mem_limit: 64m
    init: true
    command: sleep 3600
    x-as: {group: {minSize: 3, maxSize: 3, antiAffinity: HOST}, disposablePaths: [/data]}`

	ownTables    = "nft list tables | grep as_ || true"
	privateHosts = `asctl host list --jq '[.hosts[] | select(.privatePorts)] | length'`
	redisAddress = `asctl -n production instance list redis --jq '.instances[] | select(.state == "IN_SERVICE").endpoints[0].address'`
)

// TestPrivatePorts upgrades a cluster of 0.7.0 with two projects, closes its ports, disturbs it, and opens them again.
func TestPrivatePorts(t *testing.T) {
	tier.Soak(t, "debian13")
	contracttest.NeedProgram(t, "redis-server", "redis-server")
	s := newDebian13Site(t)
	s.nodes = s.booted(s.BootDebian13(s.Context(), 1, 2, 3))
	s.must(s.Resolve(s.Context(), shop, s.nodes...))
	s.step("0.7.0 runs two projects", func(s *site) {
		defer s.install(binaries.Dir(t))
		s.install(binaries.Release(t, lastWithOpenPorts))
		s.you(s.up())
		s.deployShop()
		s.applyRedisProjects()
	})
	s.step("an upgrade leaves the ports open", func(s *site) {
		defer s.startLoad(shop, s.nodes...)()
		s.you(s.up(), "run this again with --private-ports")
		s.await(s.You, "asctl doctor -A || true", "PORTS_NOT_PRIVATE")
		s.startStrangers().wantAdmitted(s)
	})
	s.step("they close under load", (*site).portsCloseUnderLoad)
	s.try("a deploy and a killed leader", (*site).portsStayClosed)
	s.try("an outside HAProxy", (*site).allowedProxyConnects)
	s.try("ufw", (*site).portsAreClosedBesideUFW)
	s.try("the host of Redis reboots", (*site).portsAreClosedAfterReboot)
	s.try("they open under load", func(s *site) {
		defer s.startLoad(shop, s.nodes...)()
		s.you(s.up() + " --private-ports=false")
		for _, node := range s.nodes {
			s.await(node, "docker ps -aqf name=as-private-ports; "+ownTables, "^$")
		}
		s.namesLeadToOwnRedis()
	})
	s.try("cluster down leaves no table", (*site).downLeavesOnlyOtherTables)
}

func (s *site) applyRedisProjects() {
	s.must(s.PushOfficial(s.Context(), "redis:7"))
	s.you("asctl host update containers/h1 --label role=redis")
	s.on(s.You, `echo "$1" >compose.yaml`, redisProject)
	for _, project := range []string{"production", "staging"} {
		s.you("asctl apply -f compose.yaml --wait -p " + project)
		s.you("asctl -n " + project + " instance exec redis -- redis-cli set owner " + project)
		s.you("asctl -n " + project + " instance exec redis -- redis-cli save")
	}
}

// namesLeadToOwnRedis asks from each client of both projects.
func (s *site) namesLeadToOwnRedis() {
	s.Helper()
	for _, project := range []string{"production", "staging"} {
		for _, node := range s.nodes {
			s.await(node, "docker ps -qf label=as.group=namespaces/"+project+"/groups/client | "+
				"xargs -I{} docker exec {} redis-cli -h redis get owner", "^"+project+"$")
		}
	}
}

func (s *site) portsCloseUnderLoad() {
	defer s.startLoad(shop, s.nodes...)()
	s.refused(s.up()+" --private-ports --allow-from 10.0.0.500", `not "10.0.0.500"`)
	s.on(s.nodes[0], "docker run -d --name mine -p 42222:6379 redis:7")
	s.refused(s.up()+" --private-ports", "port 42222 of container mine", "group production/redis: "+s.on(s.You, redisAddress), "add --yes")
	s.on(s.nodes[0], "docker rm -fv mine")
	s.you(s.up()+" --private-ports --yes --allow-from "+balancerIP, "install nftables", "private, and open to "+balancerIP)
	s.await(s.You, privateHosts, "^3$")
	for _, node := range s.nodes {
		s.match(s.on(node, nftablesState), nftablesIsIdle)
	}
	s.startStrangers().wantRefused(s)
	s.namesLeadToOwnRedis()
	s.secondRunChangesNothing()

	s.await(s.You, "asctl doctor -A || true", "asctl .*group refresh client .*--all")
	s.you("asctl -n staging group refresh client --all --fast --wait")
	const netRaw = "1 << 13" // with it, a container could send from a relay's address
	s.you(`asctl -n staging instance exec client -- sh -c 'echo $((0x$(sed -n "s/^CapBnd:.//p" /proc/1/status) & `+netRaw+`))'`, "(?m)^0$")
}

func (s *site) portsStayClosed() {
	strangers := s.startStrangers()
	before := s.on(s.You, redisAddress)
	s.you(`sed -i 's/VERSION: "1"/VERSION: "2"/' compose.yaml; asctl apply -f compose.yaml --wait -p production`)
	s.Logf("Redis has moved from %s to %s", before, s.on(s.You, redisAddress))
	strangers.wantRefused(s)

	leader, _ := s.roles()
	s.on(leader, "systemctl kill --kill-whom=main -s KILL asserver; systemctl stop asserver")
	s.you("asctl -n production group refresh redis --all --fast --wait")
	s.namesLeadToOwnRedis()
	s.on(leader, "systemctl start asserver")
	s.awaitHealthy()
	strangers.wantRefused(s)
}

func (s *site) allowedProxyConnects() {
	s.on(s.Services, `ip address add "$1/24" dev lan`, balancerIP)
	s.startHAProxy(haproxyHead + "listen redis\n  mode tcp\n  bind " + balancerIP + ":6379\n  server redis " + s.on(s.You, redisAddress) + "\n")
	s.await(s.You, "redis-cli -h "+balancerIP+" get owner", "^production$")
}

func (s *site) portsAreClosedBesideUFW() {
	strangers := s.startStrangers()
	for _, node := range s.nodes {
		s.must(node.Install(s.Context(), "ufw"))
		s.on(node, "ufw allow 22/tcp; ufw allow from 10.0.0.0/24; ufw --force enable")
	}
	output, err := s.terminal(s.up(), func(string) {})
	s.must(err)
	for _, node := range s.nodes {
		for line := range strings.Lines(output) {
			if strings.HasPrefix(line, "ufw ") {
				s.on(node, line)
			}
		}
		s.on(node, "ufw reload")
	}
	s.namesLeadToOwnRedis()
	s.you("curl -fsS https://"+shop+"/", " v1")
	s.you("asctl -n staging instance exec client -- nc -w 5 as.internal 7500 -e true")
	s.you("redis-cli -h "+balancerIP+" get owner", "^production\n$")
	strangers.wantRefused(s)
}

// portsAreClosedAfterReboot compares the starts of the containers with the last time at which the table was missing.
func (s *site) portsAreClosedAfterReboot() {
	before := s.on(s.You, "export AS_NAMESPACE=production; "+instancesOf("redis"))
	host, err := s.Reboot(s.Context(), 1)
	s.must(err)
	booted := time.Now()
	s.nodes[0] = host
	var open time.Time
	for asked := booted; s.on(host, ownTables) == ""; asked = time.Now() {
		open = asked
		if open.Sub(booted) > time.Minute {
			s.Fatal("the host has no table")
		}
	}
	closed := time.Now()
	strangers := s.startStrangers()
	s.await(s.You, "export AS_NAMESPACE=production; "+instancesOf("redis")+" | grep -vx "+before, "^i-")
	s.await(host, "docker ps -qf label=as.group=namespaces/staging/groups/redis", ".")
	for start := range strings.FieldsSeq(s.on(host, "docker inspect -f '{{.State.StartedAt}}' $(docker ps -qf label=as.instance)")) {
		started, err := time.Parse(time.RFC3339Nano, start)
		s.must(err)
		s.Logf("after the boot, the table was there within %s, and an instance started at %s", closed.Sub(booted), started.Sub(booted))
		if started.Before(open) {
			s.Fail()
		}
	}
	s.awaitHealthy()
	strangers.wantRefused(s)
	s.namesLeadToOwnRedis()
}

func (s *site) downLeavesOnlyOtherTables() {
	s.you(s.up() + " --private-ports --yes")
	s.await(s.You, privateHosts, "^3$")
	for _, node := range s.nodes {
		s.on(node, "nft add table inet as_mine")
	}
	defer s.unchanged("nft list tables | grep -v as_private_ports; ufw status", s.nodes...)()
	s.you("asctl cluster down --yes " + rig.Logins(s.nodes...))
	for _, node := range s.nodes {
		s.match(s.on(node, "docker ps -aq; "+ownTables), "^table inet as_mine$")
	}
}

// rentedStranger is a service of staging that fits only on a rented host. From its first moment, it tries the address in
// TARGET, and its own Redis.
const rentedStranger = `services:
  stranger:
    image: redis:7
    restart: always
    mem_limit: 1g
    init: true
    command: sh -c 'while sleep 0.1; do redis-cli -u redis://${TARGET} get owner 2>&1; redis-cli -h redis get owner; done'
    x-as: {disposablePaths: [/data], group: {minSize: 0, maxSize: 1}}`

func TestPrivatePortsStayClosedWhileAHostIsRented(t *testing.T) {
	tier.Soak(t, "debian13")
	contracttest.NeedProgram(t, "redis-server", "redis-server")
	s := elasticSite{site: newSite(t, 1, 2, 3)}
	s.needLimits()
	s.must(s.Services.InNetwork(func() error { s.cloud = lxdtest.New(t, 1); return nil }))
	s.step("a new cluster with a cloud", func(s elasticSite) {
		s.you(s.up(), "Ports +of instances are private")
		s.followRecipe("Prepare the cluster")
		s.follow("Prepare the cloud")
		s.connectCloud()
		s.follow("Add the provider")
		s.follow("Create the host group")
		s.applyRedisProjects()
		s.you("for host in h1 h2 h3; do asctl host update containers/$host --reserved-memory-mib 3300; done")
	})
	s.step("a host is rented", func(s elasticSite) {
		strangers := s.startStrangers()
		s.on(s.You, `echo "$1" >stranger.yaml`, rentedStranger)
		s.you("TARGET=$(" + redisAddress + ") asctl apply -f compose.yaml -f stranger.yaml --wait -p staging")
		s.you("asctl -n staging group set-desired stranger 1 --wait")
		s.awaitMachines(1)
		s.await(s.You, privateHosts, "^4$")
		const answers = "asctl -n staging instance logs stranger"
		s.await(s.You, answers+" | grep -c 'staging$'", `^\d{2,}$`)
		s.match(s.on(s.You, answers), "Connection refused")
		s.match(s.on(s.You, answers+" | grep -c 'production$' || true"), "^0$")
		strangers.wantRefused(s.site)
	})
}
