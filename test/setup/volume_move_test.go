package setup_test

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/providers/contracttest"
	"github.com/asctl/as/test/rig"
	"github.com/asctl/as/test/tier"
)

// movedDatabase has its rows in a kept volume, which lies in the named one.
const movedDatabase = `kind: Configuration
metadata: {name: db}
spec:
  provider: containers
  image: postgres:15
  ports: [5432]
  env: {PGUSER: postgres, POSTGRES_PASSWORD: secret}
  providerConfig: {volumes: ["db:/var/lib/postgresql"]}
---
kind: Group
metadata: {name: db}
spec: {minSize: 1, maxSize: 1, exclusive: true, configuration: db, serviceNames: [db]}
`

const (
	volumesDirectory = "/var/lib/docker/volumes"
	// oddFiles fills the named volume. Copying the ballast takes some seconds.
	oddFiles = "cd " + volumesDirectory + `/db/_data
		head -c 100M /dev/urandom >ballast
		install -d -o 70000 -g 12 -m 2750 odd; echo x >odd/file; chown 33:34 odd/file; chmod 4711 odd/file
		ln odd/file odd/hard; ln -s /nowhere odd/soft; chown -h 5:6 odd/soft; mkfifo odd/fifo; touch odd/.wh.file
		touch -h -d '2001-02-03 04:05:06' odd/* odd; chown 999:998 .; chmod 1771 .`
	describeFiles = "cd " + volumesDirectory + `
		find db/_data kept-db-????????????????/_data -printf '%p %y %U:%G %m %n %l %Ts\n' -type f -exec cksum {} + | sort`
	listCopies = `asctl volume list --jq '[.volumes[] | select(.id == "db") | .host + " " + (.mark // "")] | join(",")'`
	lastMove   = `asctl activity list db --filter 'kind = MOVE_VOLUME' --jq '.activities[0] | .status + " " + .message'`
)

// movingSite has a database that moves between two hosts which are no nodes.
type movingSite struct {
	*site
	ledger         *ledger
	source, target *rig.Machine
}

// TestVolumeMove moves PostgreSQL through accidents, while a client commits rows.
func TestVolumeMove(t *testing.T) {
	tier.Soak(t, "volumes")
	contracttest.NeedProgram(t, "pg_createcluster", "postgresql")
	s := newSite(t, 1, 2, 3)
	m := startMovingSite(s)
	step := func(name string, test func()) {
		s.step(name, func(s *site) {
			m.site = s
			test()
			m.await(m.You, hostsOf("db"), "^"+m.source.Name+"$")
			m.ledger.expectAll(s)
		})
	}
	step("mistakes", m.mistakesChangeNothing)
	step("a move", m.moveEndsADrain)
	step("back at size 0", m.filesAreEqual)
	step("cancelled", m.secondMoveAndCancel)
	step("the leader is killed", m.moveOutlivesLeader)
	step("the disk fills", m.targetFills)
	step("the target is cut off", func() { m.cutOff(m.target) })
	step("the source is cut off", func() { m.cutOff(m.source) })
	step("the leader freezes", m.frozenLeaderHarmsNothing)
	step("the leader is cut off", m.leaderVanishes)
	s.step("deletion", func(s *site) {
		m.site = s
		m.deletionLeavesNothing()
	})
}

func startMovingSite(s *site) *movingSite {
	hosts := s.boot(4, 5)
	m := &movingSite{site: s, source: hosts[0], target: hosts[1]}
	s.must(s.PushOfficial(s.Context(), "postgres:15"))
	s.on(s.You, s.up()+"; for h in h1 h2 h3; do asctl host cordon containers/$h; done")
	s.on(s.You, "asctl host add "+rig.Logins(m.source))
	s.must(os.WriteFile(s.You.Path("/root/db.yaml"), []byte(movedDatabase), 0o644))
	s.you("echo secret >db-password; asctl apply -f db.yaml --wait")
	s.on(s.You, "asctl host add "+rig.Logins(m.target))
	s.await(s.You, "asctl instance exec db -- pg_isready -h 127.0.0.1", "accepting")
	s.you("asctl instance exec db -- createdb shop")
	s.you("asctl instance exec db -- psql shop -c 'create table ledger (n int primary key)'")
	s.on(m.source, oddFiles)
	for _, host := range hosts {
		s.on(host, "tc qdisc add dev eth0 root tbf rate 150mbit burst 256k latency 50ms")
	}
	m.ledger = (&site{T: s.T, Rig: s.Rig, nodes: hosts}).startLedger()
	m.ledger.expectAll(s)
	return m
}

func (m *movingSite) move() string { return "asctl volume move db --host " + m.target.Name }

// beginMove returns in the middle of the copy.
func (m *movingSite) beginMove() {
	m.you(m.move())
	m.await(m.target, "find "+volumesDirectory+"/db/_data/ballast -size +5M -size -90M", "ballast$")
}

// moved expects that the move succeeds, and prepares the one back.
func (m *movingSite) moved() {
	m.await(m.You, lastMove, "^(SUCCESSFUL|FAILED)")
	m.you(lastMove, "^SUCCESSFUL")
	m.you(listCopies, m.source.Name+" REPLACED", m.target.Name+" [,\n]")
	m.source, m.target = m.target, m.source
}

// stayed expects that the move ends without success, and that its copy is removed.
func (m *movingSite) stayed(result string) {
	m.await(m.You, lastMove, "^(SUCCESSFUL|FAILED|CANCELLED)")
	m.you(lastMove, result)
	m.await(m.You, listHosts, "h4 READY, h5 READY")
	m.await(m.target, "docker volume ls -q | grep -cx db", "^0$")
	m.await(m.You, listCopies, "^"+m.source.Name+"$")
}

func (m *movingSite) deleteVolumesOn(host *rig.Machine) {
	m.you(fmt.Sprintf(`set -e; for v in $(asctl volume list --jq '.volumes[] | select(.host == "%s").id'); do
		asctl volume delete $v --host %[1]s --yes; done`, host.Name))
	m.match(m.on(host, "docker volume ls -q | grep -E '^(db|kept|as-mount)' || true"), "^$")
}

func (m *movingSite) mistakesChangeNothing() {
	defer m.unchanged("docker ps -q --filter expose=5432; docker volume ls -q | grep -v ^as- || true", m.source, m.target)()
	defer m.unchanged("asctl activity list db -o name", m.You)()
	m.on(m.You, "asctl namespace create other")
	for command, message := range map[string]string{
		"move db":                            "--host is required",
		"move db --host h9":                  `host "h9" does not exist`,
		"move db --host h4":                  "on host h4 already",
		"move db --host h1":                  "cordoned",
		"move bd --host h5":                  "follows a volume bd",
		"move a/b --host h5":                 "not the name of a volume",
		"move db --host h5 -n other":         "no group of namespace other",
		"cancel-move db":                     "is being moved",
		"delete db --yes":                    "group db mounts volume db",
		"delete db --host h5 --yes":          "has no volume db on host h5",
		"delete db --host h4 -n other --yes": "namespace other has no volume db",
	} {
		m.you("! asctl volume "+command, message)
	}
	m.you(m.move()+" --dry-run", "would start MOVE_VOLUME")
}

func (m *movingSite) moveEndsADrain() {
	m.you("asctl host drain containers/h4")
	m.you(m.move()+" --wait", `copied \d+ MiB of \d+ MiB`)
	m.you(hostsOf("db"), "^h5\n$")
	m.moved()
	m.you("asctl host drain containers/h4 --wait && asctl host uncordon containers/h4")
	m.you("asctl volume list; asctl doctor || true", "replaced")
	m.you("! asctl volume delete db --host h4", `replaced copy of volume db on host h4 \(size 100.0 MiB\)`)
}

func (m *movingSite) filesAreEqual() {
	m.you("asctl group update db --min 0 && asctl group set-desired db 0 --wait")
	m.on(m.target, "echo mine >"+volumesDirectory+"/db/_data/namesake")
	want := m.on(m.source, describeFiles)
	m.match(want, "db/_data d 999:998 1771", "odd/hard f 33:34 4711 2  981", "PG_VERSION f 999:999 600")
	m.you(m.move()+" --wait", "goes to volume db-before-")
	got := m.on(m.target, describeFiles)
	for line := range strings.SplitSeq(want, "\n") {
		if !strings.Contains(got, line) {
			m.Errorf("the copy lacks %s", line)
		}
	}
	if len(got) != len(want) {
		m.Errorf("the list of the copy's files has %d bytes, want %d", len(got), len(want))
	}
	m.match(m.on(m.target, "cat "+volumesDirectory+"/db-before-*/_data/namesake"), "^mine$")
	m.moved()
	m.deleteVolumesOn(m.target)
	m.you("asctl group update db --min 1 --wait")
}

func (m *movingSite) secondMoveAndCancel() {
	m.beginMove()
	m.you("! "+m.move(), "volume db is being moved to host "+m.target.Name)
	m.you("asctl volume cancel-move db")
	m.stayed("^CANCELLED")
}

func (m *movingSite) moveOutlivesLeader() {
	leader, _ := m.roles()
	m.beginMove()
	m.on(leader, "systemctl kill --kill-who=main -s KILL asserver; systemctl stop asserver")
	m.moved()
	m.on(leader, "systemctl start asserver")
	m.awaitHealthy()
	m.deleteVolumesOn(m.target)
}

func (m *movingSite) targetFills() {
	const measurementLife = 10 * time.Second // of a host's free space
	const leave = "mount -o remount,size=$(($(df -m --output=used / | tail -n 1) + 40))m /var/lib/docker"
	m.beginMove()
	m.on(m.target, leave)
	m.stayed("^FAILED.*no space left")
	m.ledger.expectAll(m.site)
	defer m.unchanged(listServers, m.source)()
	time.Sleep(measurementLife)
	m.you("! "+m.move()+" --wait", "MiB of free disk space")
	m.on(m.target, "mount -o remount,size=50% /var/lib/docker")
	time.Sleep(measurementLife)
}

func (m *movingSite) cutOff(host *rig.Machine) {
	port := switchPort(host)
	m.beginMove()
	m.on(m.Services, "ip link set "+port+" nomaster")
	m.await(m.You, lastMove, "^FAILED")
	if host == m.target {
		m.ledger.expectAll(m.site)
	}
	m.on(m.Services, "ip link set "+port+" master lan")
	m.stayed("^FAILED")
}

// frozenLeaderHarmsNothing lets a deposed leader go on with its copy, beside that of its successor.
func (m *movingSite) frozenLeaderHarmsNothing() {
	const countMarks = "docker volume ls -q --filter label=as.mark.volume=db | wc -l"
	const sum = "cksum " + volumesDirectory + "/db/_data/ballast"
	leader, _ := m.roles()
	m.beginMove()
	marks := m.on(m.target, countMarks)
	m.on(leader, "systemctl kill --kill-who=main -s STOP asserver")
	m.await(m.target, countMarks+" | grep -vx "+marks, `^\d+$`)
	m.on(leader, "systemctl kill --kill-who=main -s CONT asserver")
	m.moved()
	m.match(m.on(m.source, sum), m.on(m.target, sum))
}

// leaderVanishes leaves the target with an upload that never ends.
func (m *movingSite) leaderVanishes() {
	m.deleteVolumesOn(m.target)
	m.awaitHealthy()
	leader, _ := m.roles()
	m.beginMove()
	m.on(m.Services, "ip link set "+switchPort(leader)+" nomaster")
	m.await(m.You, lastMove, "^FAILED")
	m.ledger.expectAll(m.site)
	m.on(m.target, "systemctl restart docker")
	m.on(m.Services, "ip link set "+switchPort(leader)+" master lan")
	m.stayed("^FAILED.*an earlier copy")
	// The source sends its archive to the old leader until TCP's next attempt is refused.
	m.await(m.source, `ss -Htn sport = :22 | awk '$3 > 10000' | wc -l`, "^0$")
}

func switchPort(host *rig.Machine) string {
	return "port" + strings.TrimPrefix(host.Address, "10.0.0.")
}

func (m *movingSite) deletionLeavesNothing() {
	m.ledger.stop()
	m.you("asctl delete -f db.yaml --force --yes --wait")
	m.you("asctl volume delete db --yes", "deleted on host "+m.source.Name, "is in volume kept-db-")
	m.deleteVolumesOn(m.source)
	m.deleteVolumesOn(m.target)
	m.you("asctl host cordon containers/" + m.source.Name + " && asctl apply -f db.yaml --wait")
	m.you(hostsOf("db"), m.target.Name)
}
