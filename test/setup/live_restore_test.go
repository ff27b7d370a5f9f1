package setup_test

import (
	"fmt"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/providers/contracttest"
	"github.com/asctl/as/test/rig"
	"github.com/asctl/as/test/tier"
)

const (
	liveRestoreStep = "turn on Docker's live-restore"
	isLiveRestoreOn = "docker info --format '{{.LiveRestoreEnabled}}'"
	restartDocker   = "systemctl reset-failed docker docker.socket; systemctl restart docker"
)

// dockerRestartsEndNoContainer restarts one engine after the other, while visitors come to the node on the same host.
func (s *site) dockerRestartsEndNoContainer() {
	s.awaitCertificate(shop)
	defer s.unchanged(containers, s.nodes...)()
	for _, node := range s.nodes {
		s.wantShortOutage(s.visitDuring(shop, node.Address, func() {
			s.on(node, restartDocker)
			time.Sleep(2 * time.Second) // in which the nodes see the engine again
			s.awaitHealthy()
		}))
	}
}

func TestDebian13HadDockerBefore(t *testing.T) {
	tier.Soak(t, "debian13")
	s := newDebian13Site(t)
	s.nodes = s.booted(s.BootDebian13WithDocker(s.Context(), 1, 2, 3))
	s.must(s.Resolve(s.Context(), shop, s.nodes...))
	s.step("cluster up turns on live-restore", func(s *site) {
		for _, node := range s.nodes {
			s.on(node, "docker run -d --name own "+rig.Image+":1")
		}
		defer s.unchanged("systemctl show -p InvocationID docker; docker inspect -f '{{.State.StartedAt}}' own", s.nodes...)()
		s.you(s.up(), "10.0.0.11: "+liveRestoreStep)
		s.deployShop()
		s.you("asctl group update shop --min 3 --wait")
		s.secondRunChangesNothing()
	})
	s.step("programs that print and have a check", (*site).deployTalkers)
	s.try("Docker restarts", (*site).dockerRestartsEndNoContainer)
	s.try("logs still arrive", func(s *site) {
		s.you("asctl instance exec talker -- /busybox sh -c 'echo after the restart >/proc/1/fd/1'")
		s.await(s.You, "asctl instance logs talker", "after the restart")
	})
	s.try("Docker is stopped for 30 s", (*site).talkerOutlivesStoppedDocker)
	s.try("logs are bounded", (*site).logsAreBounded)
	s.try("the image's check still runs", func(s *site) { s.talkerIsReplacedAfter(`docker exec "$1" /busybox touch /sick`) })
	s.try("an exit is still seen", func(s *site) {
		s.talkerIsReplacedAfter(`kill -KILL "$(docker inspect -f '{{.State.Pid}}' "$1")"`)
	})
}

// deployTalkers runs the group talker. Its program prints 20 kB a second, and counts its lines in /count.
func (s *site) deployTalkers() {
	contracttest.NeedProgram(s.T, "/bin/busybox", "busybox-static")
	const image = "registry.example.com/talker:1"
	s.must(s.nodes[0].Copy("/bin/busybox", "/srv/busybox"))
	s.on(s.nodes[0], `cd /srv
		echo 'trap exit TERM; while printf "%1999s\n" line; do echo >>/count; /busybox sleep 0.1; done' >talk
		tar -c busybox talk | docker import -c 'ENTRYPOINT ["/busybox", "sh", "/talk"]' \
			-c 'HEALTHCHECK --interval=1s --retries=2 CMD ["/busybox", "test", "!", "-e", "/sick"]' - "$1"
		docker push "$1"`, image)
	s.you(`asctl apply --wait -f - <<END
kind: Configuration
metadata: {name: talker}
spec: {provider: containers, image: "` + image + `", memoryMib: 64}
---
kind: Group
metadata: {name: talker}
spec: {minSize: 1, maxSize: 2, configuration: talker, healthCheck: {gracePeriod: 1s}}
END`)
}

// talker returns the host and the id of the one container of that group.
func (s *site) talker() (*rig.Machine, string) {
	s.Helper()
	s.await(s.You, hostsOf("talker"), `^h\d$`)
	for _, node := range s.nodes {
		if id := s.on(node, `docker ps --no-trunc | awk '/talker:1|\/talk/ {print $1}'`); id != "" {
			return node, id
		}
	}
	s.Fatal("no host runs the talker")
	return nil, ""
}

// talkerIsReplacedAfter restarts the talker's engine, and then runs a script with the container as its argument.
func (s *site) talkerIsReplacedAfter(script string) {
	const inService = `asctl instance list talker --jq '.instances[] | select(.state == "IN_SERVICE").name'`
	host, id := s.talker()
	before := s.on(s.You, inService)
	s.on(host, restartDocker)
	s.on(host, script, id)
	start := time.Now()
	s.await(s.You, inService+" | grep -vxF "+before, "i-")
	s.await(host, "docker ps -q --filter id="+id, "^$")
	s.Log("it was replaced within", time.Since(start))
	s.you("asctl instance list talker --all")
}

// talkerOutlivesStoppedDocker logs how much a program can print before it blocks, since only dockerd reads its output.
func (s *site) talkerOutlivesStoppedDocker() {
	host, id := s.talker()
	defer s.unchanged(containers, s.nodes...)()
	file := s.on(host, `docker inspect -f '/proc/{{.State.Pid}}/root/count' "$1"`, id)
	lines := func() int {
		n, err := strconv.Atoi(s.on(host, "wc -l <"+file))
		s.must(err)
		return n
	}
	s.wantShortOutage(s.visitDuring(shop, host.Address, func() {
		s.on(host, "systemctl stop docker.socket docker")
		before := lines()
		time.Sleep(30 * time.Second)
		blocked := lines()
		s.Logf("the program has printed %d kB of 600", 2*(blocked-before))
		s.on(host, restartDocker)
		s.await(host, fmt.Sprintf("[ $(wc -l <%s) -gt %d ] && echo it goes on", file, blocked+5), "goes on")
		s.awaitHealthy()
	}))
}

func (s *site) logsAreBounded() {
	const printedMB, mostMB = 150, 100
	host, id := s.talker()
	s.on(host, `docker exec "$1" /busybox sh -c "/busybox yes $(printf %0999d 0) | /busybox head -n $2 >/proc/1/fd/1"`,
		id, strconv.Itoa(printedMB*1000))
	keptMB, err := strconv.Atoi(s.on(host, `du -sm "/var/lib/docker/containers/$1" | cut -f 1`, id))
	s.must(err)
	s.Logf("the engine keeps %d MB of %d", keptMB, printedMB)
	if keptMB > mostMB {
		s.Errorf("want at most %d MB", mostMB)
	}
}

// engineCase is a way in which a host has Docker. The scripts run in /etc/docker, before and after the engine starts.
type engineCase struct {
	name, before, after string
	// warning is a pattern. If it is empty, live-restore is turned on, and the script check succeeds.
	warning, check string
}

const labeled = `echo '{"labels": ["a=b"]}' >`

var engineCases = []engineCase{
	{name: "no file"},
	{name: "an empty file", before: ": >daemon.json"},
	{
		name: "a byte order mark, CRLF, an owner and a mode",
		before: `printf '\357\273\277{\r\n\t"labels": ["a=b"]\r\n}' >daemon.json
			chown nobody daemon.json; chmod 640 daemon.json`,
		check: `docker info | grep a=b; stat -c '%U %a' daemon.json | grep 'nobody 640'`,
	},
	{
		name: "a link", before: labeled + "/srv/linked.json; ln -s /srv/linked.json daemon.json",
		check: "test -L daemon.json; grep live-restore /srv/linked.json",
	},
	{
		name: "other flags", before: "echo DOCKER_OPTS=--insecure-registry=10.9.0.0/16 >/etc/default/docker",
		check: "docker info | grep 10.9.0.0/16",
	},
	{name: "a stopped engine", before: labeled + "daemon.json", after: "systemctl stop docker.socket docker"},
	{name: "only the socket listens", after: "systemctl stop docker"},
	{name: "an edit that is not applied", after: "sleep 1; " + labeled + "daemon.json", warning: "since Docker started"},
	{name: "invalid JSON", after: `echo '{"debug": true,}' >daemon.json`, warning: "no JSON object"},
	{name: "a broken link", before: "ln -s /srv/nothing daemon.json", warning: "broken link"},
	{name: "off in the file", before: `echo '{"live-restore": false}' >daemon.json`, warning: "sets it to false"},
	{name: "a flag for the next start", after: "echo DOCKER_OPTS=--live-restore >/etc/default/docker", warning: "a flag"},
	{
		name: "another file", warning: "into /srv/other.json",
		before: labeled + "/srv/other.json; echo DOCKER_OPTS=--config-file=/srv/other.json >/etc/default/docker",
	},
	{
		name: "a reload that does nothing", warning: "a reload did not turn it on",
		before: labeled + `daemon.json; mkdir /run/systemd/system/docker.service.d
			printf '[Service]\nExecReload=\nExecReload=true\n' >/run/systemd/system/docker.service.d/reload.conf`,
	},
	{name: "a Swarm", after: "docker swarm init --advertise-addr eth0", warning: "Swarm"},
}

// TestDebian13DaemonJSON adds one host again and again, each time with another configuration of its Docker.
func TestDebian13DaemonJSON(t *testing.T) {
	tier.Soak(t, "debian13")
	s := newDebian13Site(t)
	hosts := s.booted(s.BootDebian13WithDocker(s.Context(), 1, 2))
	s.nodes = hosts[:1]
	s.you(s.up())
	for _, c := range engineCases {
		s.try(c.name, func(s *site) { s.addWithEngine(hosts[1], c) })
	}
}

func (s *site) addWithEngine(host *rig.Machine, c engineCase) {
	const files = `cd /etc/docker; ls -A . /srv; stat -c '%N %U %a' daemon.json || true; cksum daemon.json || true`
	s.on(host, `cd /etc/docker; rm -rf daemon.json /var/lib/as-docker /run/systemd/system/docker.service.d
		: >/etc/default/docker
		eval "$1"; systemctl daemon-reload; `+restartDocker+`; eval "$2"`, c.before, c.after)
	add := "asctl host add " + rig.Logins(host)
	checkFiles := s.unchanged(files, host)
	if c.warning != "" {
		s.you(add, "warning: .*live-restore.*"+c.warning)
		s.match(s.on(host, isLiveRestoreOn), "false")
		checkFiles()
		return
	}
	s.you(add, liveRestoreStep)
	s.match(s.on(host, isLiveRestoreOn), "true")
	s.on(host, "cd /etc/docker; "+restartDocker+"; "+isLiveRestoreOn+" | grep true; "+c.check)
	output, err := s.terminal(add, func(string) {})
	if err != nil || strings.Contains(output, "live-restore") {
		s.Errorf("a second run still deals with live-restore, or fails: %v", err)
	}
}
