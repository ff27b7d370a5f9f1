package containers_test

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/test/binaries"
	"github.com/asctl/as/test/tier"
)

const (
	choresPage    = "../../docs/operate/postgresql.md"
	firstPassword = databasePassword + "first"
	notesClient   = "asctl -n notes instance exec db -- psql -U notes -At"
)

var postgres17Kind = &databaseKind{service: "postgres-17", image: "postgres:17", program: "postgres-17", debian: "postgres-17"}

// notes is a deployed copy of testdata/notes.
type notes struct {
	backupWorld
	dir string
}

// TestTheChoresOfPostgreSQL runs the commands of choresPage, while a visitor reads a table.
func TestTheChoresOfPostgreSQL(t *testing.T) {
	tier.Soak(t, "backups")
	n := notes{startBackups(t, backupOptions{}), filepath.Join(t.TempDir(), "notes")}
	n.importDatabase(n.hosts["h1"], postgresKind)
	n.importDatabase(n.hosts["h1"], postgres17Kind)
	n.run(dockerOn(n.hosts["h1"], "tag", postgresKind.image, "notes"))
	n.must(os.CopyFS(n.dir, os.DirFS("testdata/notes")))
	n.writeFile(filepath.Join(n.dir, ".env"), "DB_PASSWORD="+firstPassword+"\n")
	n.shell("asctl apply -f compose.yaml --wait")
	n.shell(notesClient + " -c 'INSERT INTO notes DEFAULT VALUES; DROP TABLE tags'")

	n.follow("A new major version")
	n.wantText(n.shell(notesClient+" -c 'SHOW server_version'"), "17.")
	n.shell(notesClient + " -c 'TABLE tags'") // the dump lacks it, so the migration has run again

	n.follow("A new password")
	const login = "asctl -n notes job run worker -- psql postgres://notes:" + firstPassword + "@db/notes -c 'SELECT 1'"
	n.wantText(n.shell("! "+login), "password authentication failed")
	n.shell("asctl diff -f compose.yaml")
}

// follow runs the commands of a section. The site may be down meanwhile, but neither lack its row nor be locked out.
func (n notes) follow(heading string) {
	page, err := os.ReadFile(choresPage)
	n.must(err)
	_, section, _ := strings.Cut(string(page), "\n## "+heading+"\n")
	section, _, _ = strings.Cut(section, "\n## ")
	var served, down int
	visit := func() (string, error) {
		time.Sleep(200 * time.Millisecond)
		text, err := visitShop(n.Nodes[0], "/cgi-bin/rows")
		switch {
		case strings.Contains(text, "rows: 1"):
			served++
		case strings.Contains(text, "does not exist"), strings.Contains(text, "authentication"):
			return "", errors.New(text)
		case err != nil, strings.Contains(text, "connection"):
			down++
		default:
			return "", errors.New(text)
		}
		return text, nil
	}
	n.whileRequesting(visit, func() {
		for line := range strings.Lines(section) {
			if command, ok := strings.CutPrefix(line, "you$ "); ok {
				n.shell(strings.TrimSpace(command))
			}
		}
	})
	n.Logf("%s: %d visits got the row, and %d found the site or its database down", heading, served, down)
	text, err := visitShop(n.Nodes[0], "/cgi-bin/rows")
	n.must(err)
	n.wantText(text, "rows: 1")
}

// shell returns the output of a command line that must succeed in the project's directory.
func (n notes) shell(line string) string {
	n.Helper()
	command := exec.CommandContext(n.Context(), "sh", "-c", `asctl() { "$0" "$@"; }; `+line, binaries.Path(n, "asctl"))
	command.Dir = n.dir
	command.Env = append(os.Environ(), "AS_ADDR="+strings.Join(n.GRPCAddresses(), ","))
	began := time.Now()
	out, err := command.CombinedOutput()
	n.Logf("$ %s (%s)\n%s", line, time.Since(began).Round(time.Second), out)
	n.must(err)
	return string(out)
}
