package setup_test

import (
	"flag"
	"strings"
	"time"

	"github.com/asctl/as/test/rig"
)

var isMaintenanceFull = flag.Bool("maintenance.full", false,
	"reboot all hosts, that of the database for longer than host-lost-after, and wait for the alert of a filling disk")

const (
	maintenancePage = "operate/host-maintenance.md"
	oldLogsPage     = "operate/old-logs.md"
)

// asHost puts a host of the rig in the place of the manual's n3.
func asHost(host *rig.Machine) *strings.Replacer {
	return strings.NewReplacer("containers/n3", "containers/"+host.Name, "10.0.0.13", host.Address)
}

// maintainHosts follows the pages on the chores of hosts, beside a database.
func (s *site) maintainHosts(l *ledger) {
	s.step("reboots", func(s *site) { s.rebootInTurn(l) })
	s.try("old logs", (*site).logsOutliveTheirContainer)
	s.try("a disk fills", (*site).fillingDiskIsReported)
	l.expectAll(s)
}

func (s *site) rebootInTurn(l *ledger) {
	database := s.databaseHost()
	if !*isMaintenanceFull {
		s.rebootByThePage(database, true, l)
		return
	}
	s.deployShop()
	for n := range s.nodes {
		s.rebootByThePage(n, n == database, l)
		s.await(s.You, hostsOf("shop"), `^h\d h\d$`)
	}
	s.awaitHealthy()
	s.you("curl -fsS https://"+shop+"/", `^i-\w+ v1\n$`)
	s.you("asctl delete -f shop.yaml --force --yes --wait")
}

// rebootByThePage cuts the power in place of the page's reboot, which the hosts of a rig cannot do.
func (s *site) rebootByThePage(n int, hasDatabase bool, l *ledger) {
	host := s.nodes[n]
	section := asHost(host).Replace(between(s.page("docs/"+maintenancePage), "\n## Reboot a host\n", "\n## "))
	if !hasDatabase {
		section = strings.Replace(section, "Group db will be down: its volume db is on this host.\n", "", 1)
	}
	before, after, _ := strings.Cut(section, "you$ ssh root@"+host.Address+" reboot\n")
	if output := s.runCommands(before); strings.Contains(output, " will be ") != hasDatabase {
		s.Errorf("the drain names the wrong groups:\n%s", output)
	}
	s.match(s.on(host, "docker ps -q --filter label=as.group=namespaces/default/groups/shop"), "^$")
	powerOn, err := s.CutPower(n + 1)
	s.must(err)
	if hasDatabase && *isMaintenanceFull {
		s.await(s.You, listHosts, host.Name+" UNREACHABLE")
		time.Sleep(80 * time.Second)
		s.you(listHosts, host.Name+" UNREACHABLE")
		s.you("asctl doctor || true", "drained for a reboot")
	}
	s.nodes[n], err = powerOn(s.Context())
	s.must(err)
	l.relays.replace(n, s.nodes[n])
	s.runCommands(after)
	l.expectAll(s)
	if hasDatabase {
		s.await(s.You, hostsOf("db"), "^"+host.Name+"$")
	}
}

func (s *site) logsOutliveTheirContainer() {
	host := s.nodes[s.databaseHost()]
	s.you(`asctl instance exec db -- psql -c ` +
		`"do 'begin for n in 1..5000 loop raise log ''row % %'', n, repeat(''x'', 1000); end loop; end'"`)
	s.match(s.followSection(oldLogsPage, "Send logs to journald", asHost(host)), "ready to accept connections")
	s.you("asctl instance logs db --tail 20", "ready to accept connections")
	s.followSection(oldLogsPage, "Read yesterday's log", asHost(host))
	s.you(`grep -oE '\[AS: .*|row (1|2500|5000) ' db.log`, `^\[AS: earlier output was not kept]\nrow 2500 \nrow 5000 \n$`)
}

func (s *site) fillingDiskIsReported() {
	host := s.nodes[s.databaseHost()]
	s.on(host, "mount -o remount,size=$(($(df -k --output=used / | tail -n 1) * 100 / 88))k /var/lib/docker")
	defer s.on(host, "mount -o remount,size=50% /var/lib/docker")
	problem := "disk of host containers/" + host.Name + ` is \d+ % full`
	if *isMaintenanceFull {
		chat := s.startChat()
		s.you("asctl notification-target create team --url http://10.0.0.1:8099/hook --format slack --findings warning")
		told := func() string { return strings.Join(chat(), "\n") }
		for end := time.Now().Add(9 * time.Minute); !strings.Contains(told(), "DISK_FILLING") && time.Now().Before(end); {
			time.Sleep(time.Second)
		}
		s.Log(told())
		s.match(told(), problem)
		s.you("asctl notification-target delete team --yes")
	}
	s.await(s.You, "asctl host list --usage; asctl doctor", problem) // a measurement is returned again for some seconds
	s.match(s.followSection(maintenancePage, "Free disk space", asHost(host)), problem, "Total reclaimed space")
}
