package setup_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/providers/contracttest"
	"github.com/asctl/as/test/rig"
	"github.com/asctl/as/test/tier"
)

const (
	leaveAddress = "10.0.0.100"
	// possessions lists what "cluster down" must leave as it was. Volumes are compared separately.
	possessions = `cut -d: -f1 /etc/passwd | sed 's/^/user /'; sed 's/^/group /' /etc/group
		systemctl list-unit-files --no-legend | awk '$2 != "transient" && !/^cloud-init/ {print "unit", $1, $2}'
		systemctl list-units --all --plain --no-legend 'as*' | cut -d' ' -f1
		docker ps -a --format 'container {{.Names}} {{.State}}'; docker network ls --format 'network {{.Name}}'
		ip -o -4 address | awk '{print "address", $2, $4}'
		iptables-save | grep '^-' || true
		nft list tables 2>/dev/null | grep as_ || true
		cat /etc/docker/daemon.json 2>/dev/null || true
		find /etc /usr/bin /usr/sbin /usr/lib/systemd /usr/local /home /opt; find /var/lib /var/log -maxdepth 1`
	// ownThings are a user's container and volume, whose names resemble those of AS.
	ownThings = `docker volume create as-data; echo precious >"$(docker volume inspect -f '{{.Mountpoint}}' as-data)/file"
		docker run -d --name as-mine ` + rig.Image + ":1"
)

// leaving is a site whose hosts die, are replaced, and leave.
type leaving struct {
	// before has the possessions of each host before AS, by address.
	before map[string]string
	// powerOn starts the first machine that has died.
	powerOn func(context.Context) (*rig.Machine, error)
}

// TestHostsAreReplacedAndLeave runs "cluster replace-host" and "cluster down" on the stack. It takes about 12 minutes.
func TestHostsAreReplacedAndLeave(t *testing.T) {
	tier.Soak(t, "lost-hosts")
	for program, debian := range map[string]string{
		"django-admin": "python3-django", "gunicorn": "gunicorn", "pg_createcluster": "postgresql",
		"redis-server": "redis-server", "rq": "python3-rq",
	} {
		contracttest.NeedProgram(t, program, debian)
	}
	s := newSite(t)
	l := &leaving{before: map[string]string{}}
	s.nodes = l.boot(s, 1, 2, 3)
	s.must(s.Resolve(s.Context(), shop, &rig.Machine{Address: leaveAddress}))
	s.step("the stack starts", l.startStack)
	s.try("nonsense is refused", l.nonsenseIsRefused)
	s.try("the leader dies, and a machine of its name replaces it", l.leaderIsReplaced)
	s.try("the dead machine returns, and is cleaned", l.oldMachineReturns)
	s.try("the host of Redis dies, and is installed anew", l.redisHostIsReplaced)
	s.try("an added host leaves under load", l.addedHostLeaves)
	s.try("the cluster ends", l.clusterEnds)
	s.try("a new cluster starts on the same hosts", func(s *site) { s.you(s.up(), "Context +main is the current one") })
}

// boot boots hosts that have Docker, and notes what they have.
func (l *leaving) boot(s *site, numbers ...int) []*rig.Machine {
	s.Helper()
	hosts, err := s.BootDebian13WithDocker(s.Context(), numbers...)
	s.must(err)
	for _, host := range hosts {
		s.on(host, ownThings)
		l.before[host.Address] = s.on(host, possessions)
	}
	return hosts
}

// checkAsBefore fails unless the host has what it had before AS, and besides only two packages and the stack's volume.
func (l *leaving) checkAsBefore(s *site, host *rig.Machine) {
	s.Helper()
	// What Debian's packages own, or create when they are installed and removed.
	packaged := strings.Split(s.on(host, `cat /var/lib/dpkg/info/*.list | sed -E 's,^/(s?bin|lib)/,/usr&,'`), "\n")
	// keepalived also registers itself with iproute2.
	registered := s.on(host, "dirname $(find /etc/iproute2 -name 'keepalived*' 2>/dev/null) 2>/dev/null || true")
	if registered != "" {
		packaged = append(packaged, registered, "/etc/iproute2")
	}
	isOfPackage := func(line string) bool {
		return strings.Contains(line, "keepalived") || line == "unit nftables.service disabled" || slices.Contains(packaged, line)
	}
	before := strings.Split(l.before[host.Address], "\n")
	after := strings.Split(s.on(host, possessions), "\n")
	for _, line := range after {
		if !slices.Contains(before, line) && !isOfPackage(line) {
			s.Errorf("%s has gained: %s", host.Address, line)
		}
	}
	for _, line := range before {
		if !slices.Contains(after, line) && !strings.HasPrefix(line, "container as-mine") {
			s.Errorf("%s has lost: %s", host.Address, line)
		}
	}
	s.match(s.on(host, "docker volume ls -q | grep -v ^as-mount- | sort"), `^as-data(\nredis)?$`)
	s.match(s.on(host, `cat "$(docker volume inspect -f '{{.Mountpoint}}' as-data)/file"; docker ps --format '{{.Names}}'`),
		"^precious\nas-mine$")
}

func (l *leaving) startStack(s *site) {
	s.you(s.up() + " --virtual-ip " + leaveAddress)
	s.prepareStack()
	s.startStackAlone()
	s.you("asctl group update shop --min 3 --wait; asctl group update worker --min 3 --wait")
	s.await(s.You, getShop, "^v1$")
}

func (l *leaving) nonsenseIsRefused(s *site) {
	defer s.unchanged(serviceStarts+"; ls /etc/as; "+containers, s.nodes...)()
	s.exits("2", "asctl cluster replace-host h1", "expected OLD USER@HOST")
	s.exits("2", "asctl cluster replace-host '' root@10.0.0.12", "OLD must be")
	s.exits("2", "asctl cluster replace-host h1 'root@a b'", "must be")
	s.exits("2", "asctl cluster down", "expected USER@HOST")
	s.exits("1", "asctl cluster down --yes --name other root@10.0.0.11", "give the --name")
	s.exits("1", "asctl cluster replace-host --yes h1 root@10.0.0.12", "h1 still responds")
	s.exits("1", "asctl cluster down --yes root@10.0.0.13", "needs node h3")
	s.exits("1", "asctl cluster down --yes root@10.0.0.12 root@10.0.0.13", "also name h1")
	s.exits("1", "asctl cluster down --yes root@10.0.0.11 root@10.0.0.11 root@10.0.0.12", "same host")
	s.exits("1", "asctl cluster down --yes root@10.0.0.19", "10.0.0.19: log in")
	s.exits("2", "asctl cluster down "+rig.Logins(s.nodes...)+" </dev/null", "add --yes: This ends cluster main")
	s.you("asctl cluster down --dry-run "+rig.Logins(s.nodes...), "save a snapshot", "volume redis stays")
}

// hostNumber returns n for the host at 10.0.0.(10+n).
func hostNumber(host *rig.Machine) int { return int(host.Address[len(host.Address)-1] - '0') }

// nodeOfRedis returns the index of the node that runs Redis, whatever its name is.
func (s *site) nodeOfRedis() int {
	s.await(s.You, hostsOf("redis"), `^h\d(-2)?$`)
	address := s.on(s.You, "asctl host get containers/$("+hostsOf("redis")+") --jq .address")
	return slices.IndexFunc(s.nodes, func(m *rig.Machine) bool { return m.Address == address })
}

// interruptAt runs a command, and presses Ctrl-C when it prints the text.
func (s *site) interruptAt(text, command string) {
	s.Helper()
	_, err := s.terminal("echo $$ >asctl.pid; exec "+command, func(line string) {
		if strings.Contains(line, text) {
			_, _ = s.You.Run(s.Context(), "kill -INT $(cat asctl.pid)") // it may have ended after an earlier line
		}
	})
	if err == nil {
		s.Errorf("%s was not interrupted", command)
	}
}

func (l *leaving) leaderIsReplaced(s *site) {
	at := (s.nodeOfRedis() + 1) % len(s.nodes)
	victim := s.nodes[at]
	successor := l.boot(s, 5)[0]
	s.on(successor, `hostname "$1"`, victim.Name)
	s.you("asctl cluster transfer-leadership " + victim.Name)
	powerOn, err := s.CutPower(hostNumber(victim))
	s.must(err)
	cut := time.Now()
	l.powerOn = powerOn
	s.try("its instances are replaced", func(s *site) {
		for _, group := range []string{"shop", "worker"} {
			s.await(s.You, hostsOf(group)+" | tr ' ' '\n' | grep -vc "+victim.Name, "^3$")
			s.Logf("%s has its capacity %s after the power was cut", group, time.Since(cut).Round(time.Second))
		}
		if time.Since(cut) > 2*time.Minute {
			s.Error("that is more than two minutes")
		}
	})
	s.nodes[at] = successor
	others := slices.Delete(slices.Clone(s.nodes), at, at+1)
	s.on(s.You, "mv /usr/local/bin/asserver .") // the new machine gets that of the nodes
	defer s.on(s.You, "mv asserver /usr/local/bin")
	replace := "asctl cluster replace-host " + victim.Name + " root@10.0.0.15"
	s.try("nonsense and a dry run change nothing", func(s *site) {
		defer s.unchanged(serviceStarts+"; ls /etc/as || true", s.nodes...)()
		s.exits("1", "asctl cluster replace-host h9 root@10.0.0.15", `no node or host "h9"`)
		s.exits("2", replace+" </dev/null", "add --yes: Is the old machine of h. switched off")
		s.you(replace+" --dry-run", "remove the node from the cluster")
	})
	s.interruptAt("write the configuration", replace+" --yes")
	unchanged := s.unchanged(serviceStarts, others...)
	s.you(replace+" --yes", "Node +"+victim.Name+"-2 at 10.0.0.15")
	s.await(s.You, privateHosts, "^3$")
	unchanged()
	for _, other := range others {
		files := s.on(other, "cat /etc/as/asserver.yaml /etc/as/virtual-ip/keepalived.conf")
		if strings.Count(files, successor.Address) != 2 || strings.Contains(files, victim.Address) {
			s.Errorf("%s has:\n%s", other.Name, files)
		}
	}
	s.you(replace+" --yes", "is not in the cluster")
	s.you(s.up()+" --asserver asserver", "nothing to change")
	s.you("asctl cluster status; asctl host list; asctl context list", "may lose 1 node")
	s.you(getShop, "v1")
}

func (l *leaving) oldMachineReturns(s *site) {
	if l.powerOn == nil {
		s.Fatal("no machine has died")
	}
	host, err := l.powerOn(s.Context())
	s.must(err)
	s.await(host, "systemctl show --value -p ExecMainStatus asserver", "^78$")
	s.await(host, "ip -o address | grep -c "+leaveAddress, "^0$")
	s.match(s.on(host, "docker ps -q --filter label=as.instance; docker start as-mine"), "^as-mine$")
	s.await(s.You, getShop, "^v1$")
	s.you("asctl cluster down --yes root@" + host.Address)
	l.checkAsBefore(s, host)
	s.you("asctl cluster status", "may lose 1 node")
	host.PowerOff()
}

func (l *leaving) redisHostIsReplaced(s *site) {
	at := s.nodeOfRedis()
	victim := s.nodes[at]
	victim.PowerOff()
	s.await(s.You, listHosts, victim.Name+" (UNREACHABLE|LOST)")
	s.nodes[at] = l.boot(s, hostNumber(victim))[0]
	s.try("explain names the volume, the host and the command", func(s *site) {
		s.await(s.You, "asctl explain group redis", "replace-host")
		s.you("asctl explain group redis", `volume\s+redis`, victim.Name)
	})
	replace := fmt.Sprintf("asctl cluster replace-host --yes %s root@%s", victim.Name, victim.Address)
	s.you(replace, "volume redis of group redis was on this host", "group redis stays down")
	s.match(s.on(s.You, "asctl group get redis --jq '.counts.inService // 0'"), "^0$")
	s.you(replace+" --release-volumes", "starts without the data")
	s.await(s.You, "asctl instance exec redis -- redis-cli ping", "^PONG$")
}

func (l *leaving) addedHostLeaves(s *site) {
	host := l.boot(s, 4)[0]
	s.you("asctl host add root@10.0.0.14; asctl group update shop --min 5 --wait")
	s.match(s.on(s.You, hostsOf("shop")), "h4")
	stop := s.startLoad(shop)
	s.you("asctl cluster down --yes root@10.0.0.14", "volume as-data stays")
	stop()
	l.checkAsBefore(s, host)
	s.you("asctl cluster down --yes root@10.0.0.14", "nothing of cluster main")
	host.PowerOff()
}

func (l *leaving) clusterEnds(s *site) {
	down := "asctl cluster down --yes " + rig.Logins(s.nodes...)
	s.interruptAt("remove AS's containers", down)
	s.you(down, "volume redis stays")
	s.you("asctl snapshot inspect "+clusterDirectory+"/down-*.snapshot; asctl context list", "Cluster: +main")
	s.try("the hosts are as before", func(s *site) {
		for _, host := range s.nodes {
			l.checkAsBefore(s, host)
		}
	})
	s.you(down, "nothing of cluster main")
}
