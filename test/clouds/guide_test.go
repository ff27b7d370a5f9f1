package clouds

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/asctl/as/internal/providers/contracttest"
	"github.com/asctl/as/internal/providers/lxdtest"
	"github.com/asctl/as/internal/providers/postgrestest"
	"github.com/asctl/as/test/binaries"
	"github.com/asctl/as/test/tier"
	"github.com/asctl/as/test/transcript"
)

const (
	// commandTimeout bounds a command of the guide, such as a deploy.
	commandTimeout = 10 * time.Minute
)

var codeBlock = regexp.MustCompile("(?s)```(\\w*)\n(.*?)```")

// guide is a reader of docs/guide/machines.md, with the servers that the page asks for.
type guide struct {
	*rig
	lxd      *lxdtest.Server
	postgres *postgrestest.Server
	page     string
	// directory has the reader's files.
	directory string
	// variables are the page's assignments so far. Each command has a shell of its own.
	variables string
}

// firstBlock returns the first block of code in a language.
func firstBlock(page, language string) string {
	_, rest, _ := strings.Cut(page, "```"+language+"\n")
	block, _, _ := strings.Cut(rest, "```")
	return block
}

// TestGuideToMachines runs the page's commands and manifests. Only addresses and paths are the test's own.
func TestGuideToMachines(t *testing.T) {
	tier.Soak(t, "clouds")
	g := newGuide(t)
	g.follow("Prepare")
	g.follow("Launch the group")
	g.wantOnlyServingAdmitted(1)
	stopVisitors := g.visit()
	first := g.Machines()

	g.follow("Add hooks")
	g.follow("Keep a machine warm")
	g.wantOnlyServingAdmitted(1)
	both := g.Machines()
	if len(both) != 2 {
		t.Fatalf("the machines are %v", both)
	}

	g.follow("Follow the CPU")
	g.awaitMachines(both) // the warm one has started, and none was created
	g.wantOnlyServingAdmitted(2)

	g.follow("Deploy an image, and roll it back")
	stopVisitors()
	last := g.Machines()
	if slices.ContainsFunc(both, func(name string) bool { return slices.Contains(last, name) }) {
		t.Errorf("the machines were %v, and are %v", both, last)
	}

	g.follow("Clean up")
	g.awaitMachines(nil)
	g.wantOnlyServingAdmitted(0)
	notices := readFile(t, filepath.Join(g.directory, "hooks.log"))
	for _, name := range both {
		g.wantNotice(notices, name, "deregister")
		if name != first[0] { // which is older than the hooks
			g.wantNotice(notices, name, "register")
		}
	}
}

func newGuide(t *testing.T) *guide {
	network := newNetwork()
	s, f := newLXD(t, network)
	g := &guide{lxd: s, directory: t.TempDir()}
	database := g.startPostgreSQL(t, fmt.Sprintf("198.19.%d.1", network))
	g.startHAProxy(t)
	g.page = strings.NewReplacer(
		"/var/lib/lxd/unix.socket", s.Socket(), "/run/haproxy/", g.directory+"/", "db.dsn", g.directory+"/db.dsn",
		"10.0.0.5:5432", database,
	).Replace(readFile(t, "../../docs/guide/machines.md"))

	_, providers, _ := strings.Cut(firstBlock(g.page, "yaml"), "cloud: ")
	f.Provider, f.Others, _ = strings.Cut(providers, "\n")
	g.rig = start(t, f)
	g.page = strings.NewReplacer("127.0.0.1:7480", g.Nodes[0].HTTP, "$ as-receiver", "$ receiver").Replace(g.page)
	return g
}

// startPostgreSQL follows docs/providers/postgres.md, and returns the server's address. It admits no machine by itself.
func (g *guide) startPostgreSQL(t *testing.T, ip string) string {
	contracttest.NeedProgram(t, "psql", "postgres")
	var err error
	g.postgres, err = postgrestest.NewAt(ip, 0)
	check(t, err)
	t.Cleanup(g.postgres.Close)
	rules := fmt.Sprintf("local all postgres trust\nhost postgres asctl %s/32 scram-sha-256\n", ip)
	check(t, os.WriteFile(g.postgres.Directory+"/data/pg_hba.conf", []byte(rules), 0o600))
	for _, statements := range []string{
		firstBlock(readFile(t, "../../docs/providers/postgres.md"), "sql"),
		"create role app login password 'secret'", "create database shop owner app", "select pg_reload_conf()",
	} {
		g.query(t, statements)
	}
	address := fmt.Sprintf("%s:%d", ip, g.postgres.Port)
	check(t, os.WriteFile(g.directory+"/db.dsn", []byte("postgres://asctl:secret@"+address+"/postgres"), 0o600))
	return address
}

func (g *guide) query(t *testing.T, statements string) string {
	t.Helper()
	out, err := exec.Command("psql", g.postgres.DSN("postgres"), "-Atc", statements).CombinedOutput()
	if err != nil {
		t.Fatalf("%s: %v: %s", statements, err, out)
	}
	return string(out)
}

func (g *guide) startHAProxy(t *testing.T) {
	contracttest.NeedProgram(t, "haproxy", "haproxy")
	file := g.directory + "/haproxy.cfg"
	sample := strings.ReplaceAll(readFile(t, "../../deploy/haproxy.cfg"), "/run/haproxy/", g.directory+"/")
	check(t, os.WriteFile(file, []byte(sample), 0o600))
	startForTest(t, exec.CommandContext(t.Context(), "haproxy", "-db", "-f", file))
}

// startForTest starts a command whose context ends with the test.
func startForTest(t *testing.T, c *exec.Cmd) {
	check(t, c.Start())
	t.Cleanup(func() { _ = c.Wait() })
}

// follow takes the blocks of a section in their order.
func (g *guide) follow(heading string) {
	g.Helper()
	_, section, found := strings.Cut(g.page, "\n## "+heading+"\n")
	if !found {
		g.Fatalf("the page has no section %q", heading)
	}
	section, _, _ = strings.Cut(section, "\n## ")
	for _, block := range codeBlock.FindAllStringSubmatch(section, -1) {
		switch language, text := block[1], block[2]; {
		case language == "console":
			for _, step := range strings.Split("\n"+text, "\n$ ")[1:] {
				command, shown, _ := strings.Cut(step, "\n")
				g.run(command, shown)
			}
		case !strings.HasPrefix(text, "providers:"):
			g.addToManifest(text)
		}
	}
}

// addToManifest appends documents to web.yaml, and puts indented fields into the group's spec.
func (g *guide) addToManifest(text string) {
	file := filepath.Join(g.directory, "web.yaml")
	manifest, _ := os.ReadFile(file) // it is missing at first
	changed := string(manifest) + text
	if strings.HasPrefix(text, " ") {
		changed = strings.Replace(string(manifest), "  minSize:", text+"  minSize:", 1)
	}
	check(g.T, os.WriteFile(file, []byte(changed), 0o600))
}

func (g *guide) shell(ctx context.Context, script string) *exec.Cmd {
	c := exec.CommandContext(ctx, "bash", "-eo", "pipefail", "-c", g.variables+script)
	c.Dir = g.directory
	c.WaitDelay = time.Second
	c.Env = append(os.Environ(), "AS_ADDR="+strings.Join(g.GRPCAddresses(), ","), "NO_COLOR=1", "no_proxy=*",
		"PATH="+binaries.Dir(g)+":"+os.Getenv("PATH"), "LXD_DIR="+g.lxd.Path("lxd"), "LXD_CONF="+g.lxd.Path("client"))
	return c
}

// run runs a command, and compares its output with what the page shows.
func (g *guide) run(command, shown string) {
	g.Helper()
	if daemon, isDaemon := strings.CutSuffix(command, " &"); isDaemon {
		startForTest(g.T, g.shell(g.Context(), "exec "+daemon))
		return
	}
	name, _, isAssignment := strings.Cut(command, "=$(")
	if isAssignment {
		command += "; echo -n $" + name
	}
	ctx, cancel := context.WithTimeout(g.Context(), commandTimeout)
	defer cancel()
	began := time.Now()
	printed, err := g.shell(ctx, command).CombinedOutput()
	g.Logf("$ %s    # %s\n%s", command, time.Since(began).Round(time.Second), printed)
	check(g.T, err)
	check(g.T, transcript.Compare(shown, string(printed)))
	if isAssignment {
		g.variables += name + "=" + strconv.Quote(string(printed)) + "\n"
	}
}

// wantOnlyServingAdmitted fails the test unless so many machines run, and PostgreSQL has a line for just these.
func (g *guide) wantOnlyServingAdmitted(size int) {
	g.Helper()
	running := strings.Fields(strings.ReplaceAll(lxc(g.T, g.lxd, "list as-i- status=running --format=csv --columns=4"), "(eth0)", ""))
	admitted := strings.Fields(g.query(g.T, "select address from pg_hba_file_rules where 'app' = any(user_name)"))
	slices.Sort(running)
	slices.Sort(admitted)
	if len(running) != size || !slices.Equal(running, admitted) {
		g.Errorf("%v run, and %v are admitted, want %d", running, admitted, size)
	}
}

func (g *guide) wantNotice(notices, machine, hook string) {
	g.Helper()
	if !regexp.MustCompile(strings.TrimPrefix(machine, "as-") + `.*hook ` + hook).MatchString(notices) {
		g.Errorf("%s has not passed the hook %s:\n%s", machine, hook, notices)
	}
}

// visit sends requests through HAProxy until the returned function is called. None may fail.
func (g *guide) visit() (stop func()) {
	ctx, cancel := context.WithCancel(g.Context())
	client := http.Client{Transport: &http.Transport{}, Timeout: time.Minute}
	var visitor sync.WaitGroup
	visitor.Go(func() {
		for requests := 0; ; requests++ {
			select {
			case <-ctx.Done():
				g.Logf("%d requests", requests)
				return
			case <-time.After(time.Second / 5):
			}
			response, err := client.Get("http://127.0.0.1:8080/")
			if err != nil {
				g.Errorf("a request has failed: %v", err)
				continue
			}
			body, err := io.ReadAll(response.Body)
			response.Body.Close()
			if err != nil || response.StatusCode != http.StatusOK {
				g.Errorf("a request got %s %q, error %v", response.Status, body, err)
			}
		}
	})
	stop = func() {
		cancel()
		visitor.Wait()
	}
	g.Cleanup(stop)
	return stop
}
