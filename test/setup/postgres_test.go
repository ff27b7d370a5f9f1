package setup_test

import (
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/asctl/as/internal/providers/contracttest"
	"github.com/asctl/as/test/rig"
	"github.com/asctl/as/test/tier"
)

const (
	postgresPage = "guide/postgresql.md"
	countBackups = "asctl volume backups --jq '[.backups[]? | select(.method == \"dump\")] | length'"
	// listServers prints the id of each running container of the database.
	listServers = "docker ps -q --filter expose=5432"
)

// TestPostgreSQL follows docs/guide/postgresql.md, while a client commits rows.
func TestPostgreSQL(t *testing.T) {
	tier.Soak(t, "recipes")
	contracttest.NeedProgram(t, "pg_createcluster", "postgresql")
	for name, mount := range map[string]string{
		"as on the page":                      "db:/var/lib/postgresql/data",
		"with the VOLUME below the named one": "db:/var/lib/postgresql",
	} {
		t.Run(name, func(t *testing.T) {
			s := newSite(t, 1, 2, 3)
			s.needLimits()
			s.startBucket()
			s.step("the database starts", func(s *site) { s.startDatabase(mount) })
			s.try("its volume is listed", func(s *site) { s.you("asctl volume list", `\bdb\b`) })
			l := s.startLedger()
			s.step("a restore of the state", func(s *site) {
				defer s.unchanged(listServers, s.nodes...)()
				s.you("asctl snapshot save as.snapshot")
				s.restoreState()
				l.expectAll(s)
			})
			s.step("a deploy", func(s *site) {
				s.followPostgres("Deploy a new version")
				s.match(s.on(s.nodes[s.databaseHost()], "docker ps"), "postgres:17.6")
				l.expectAll(s)
			})
			s.step("a restore of the state before the deploy", func(s *site) { s.restoreMeetsTheNewServer(l) })
			if name == "as on the page" {
				s.step("maintenance", func(s *site) { s.maintainHosts(l) })
			}
			s.step("a reboot", func(s *site) {
				n := s.databaseHost()
				rebooted, err := s.Reboot(s.Context(), n+1)
				s.must(err)
				s.nodes[n] = rebooted
				l.relays.replace(n, rebooted)
				l.expectAll(s)
			})
			s.try("a backup by hand", func(s *site) {
				s.databaseHost()
				s.followPostgres("Check the backup")
			})
			s.step("the host is lost", func(s *site) { s.lastNightsRowsReturn(l) })
		})
	}
}

// followPostgres runs the commands of a section, and returns their output. The replacements are pairs of texts.
func (s *site) followPostgres(heading string, replacements ...string) string {
	s.Helper()
	return s.followSection(postgresPage, heading, strings.NewReplacer(replacements...))
}

// saveBlock writes the first block of code in that language of a section to a file of your computer.
func (s *site) saveBlock(heading, language, file string, replacements ...string) {
	s.Helper()
	section := between(s.page("docs/"+postgresPage), "\n## "+heading+"\n", "\n## ")
	block := between(section, "```"+language+"\n", "```")
	for pair := range slices.Chunk(replacements, 2) {
		if !strings.Contains(block, pair[0]) {
			s.Fatalf("%s has no %q", file, pair[0])
		}
		block = strings.Replace(block, pair[0], pair[1], 1)
	}
	s.must(os.WriteFile(s.You.Path(file), []byte(block), 0o644))
}

func (s *site) startDatabase(mount string) {
	s.must(s.PushOfficial(s.Context(), "postgres:17.5", "postgres:17.6"))
	s.you(s.up() + backupFlags)
	s.saveBlock("Run the database", "yaml", "/root/db.yaml",
		"db:/var/lib/postgresql/data", mount, "onChange: refresh", "onChange: refresh, checkpointDelay: 1s, bakeTime: 1s")
	s.followPostgres("Run the database")
	s.you("asctl instance exec db -- psql shop -c 'create table ledger (n int primary key)'")
	s.you("asctl doctor || true") // for the log
}

// databaseHost returns the index of the node whose host has the instance in service.
func (s *site) databaseHost() int {
	s.await(s.You, hostsOf("db"), `^h\d$`)
	name := s.on(s.You, hostsOf("db"))
	return slices.IndexFunc(s.nodes, func(m *rig.Machine) bool { return m.Name == name })
}

func (s *site) restoreState() {
	s.you("asctl snapshot restore as.snapshot --yes")
	s.you("asctl cluster confirm-restore --adopt")
}

func (s *site) restoreMeetsTheNewServer(l *ledger) {
	host := s.nodes[s.databaseHost()]
	container := s.on(host, listServers)
	checkServers := s.unchanged(listServers, s.nodes...)
	s.restoreState()
	s.await(s.You, "asctl explain group db --verbose", container)
	s.you("asctl explain group db")
	l.expectAll(s)
	checkServers()

	s.on(host, "docker stop -t 120 "+container)
	s.await(s.You, hostsOf("db"), "^"+host.Name+"$")
	l.expectAll(s)
	s.you("asctl apply -f db.yaml --wait")
	l.expectAll(s)
}

func (s *site) lastNightsRowsReturn(l *ledger) {
	l.expectAll(s)
	evening := l.committed()
	earlier := s.on(s.You, countBackups)
	checkServers := s.unchanged(listServers, s.nodes...)
	s.you(`sed 's/"0 2 /"* * /' db.yaml >night.yaml; asctl apply -f night.yaml --wait`)
	s.await(s.You, countBackups+" | grep -vx "+earlier, `^\d+$`)
	s.you("asctl apply -f db.yaml --wait")
	checkServers()

	host := s.nodes[s.databaseHost()]
	host.PowerOff()
	s.await(s.You, listHosts, host.Name+" UNREACHABLE")
	l.stop()
	s.followPostgres("Restore after the loss of the host", "containers/n3", "containers/"+host.Name)
	l.expect(s, evening)
	s.followPostgres("Check the backup")
}
