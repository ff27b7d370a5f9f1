package cluster_test

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/asctl/as/test/cluster/nodes"
	"github.com/asctl/as/test/transcript"
)

// TestReadmeAndTourWork follows the README's quick start, the tour, and the pages that the tour leads to.
func TestReadmeAndTourWork(t *testing.T) {
	t.Parallel()
	for name, pages := range map[string][]string{
		"quick start and tour": {"README.md", "docs/guide/tour.md"},
		"instances and hooks":  {"docs/applications/instances.md", "docs/integrate/hooks.md"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := newReader(t)
			for _, file := range pages {
				r.follow(file)
			}
			r.checkNoGroupIsLeft()
		})
	}
}

// reader types the commands of the manual into a shell, beside one node that stands for asserver --dev.
type reader struct {
	*world
	adapt   *strings.Replacer // gives a command the test's ports, and shorter waits
	webhook string            // the address of the receiver of hooks
}

// quickAndSteady edits the example web. Its waits get shorter, and a slow machine cannot start an activity that the
// pages do not show: health checks use too little of the CPU for a scale-out, and a late one replaces no instance.
const quickAndSteady = `s/(bakeTime|Delay): 5s/\1: 1s/; s/Window: 10s/Window: 2s/; ` +
	`s/cpuMillis: 150/cpuMillis: 2000/; s/, BALANCER//`

func newReader(t *testing.T) *reader {
	t.Helper()
	tools := t.TempDir()
	if err := os.Symlink(asctl(), filepath.Join(tools, "asctl")); err != nil {
		t.Fatal(err)
	}
	const sim = "    sim: {type: sim, directory: {{.Shared}}/sim}\n"
	providers := strings.Replace(processProviders(), "  balancer:\n", sim+"  balancer:\n", 1)
	w := start(t, nodes.Options{Size: 1, Providers: providers})
	w.env = []string{"PATH=" + tools + ":" + os.Getenv("PATH")}
	ports, err := nodes.FreePorts(1)
	if err != nil {
		t.Fatal(err)
	}
	return &reader{world: w, webhook: ports[0], adapt: strings.NewReplacer(
		"127.0.0.1:7480", w.Nodes[0].HTTP,
		"127.0.0.1:7500", w.Nodes[0].Balancer,
		"asctl example web", "asctl example web | sed -E '"+quickAndSteady+"'",
		"asctl example hooks", "asctl example hooks | sed s/127.0.0.1:9090/"+ports[0]+"/",
	)}
}

// shell runs a line. Variables that it sets are kept for the next lines.
func (r *reader) shell(line string) (out string, code int) {
	r.Helper()
	const script = "cd %q; touch variables; . ./variables; trap 'export -p > variables' EXIT; set -a\n%s"
	out, code = r.command("bash", "-c", fmt.Sprintf(script, r.Dir, r.adapt.Replace(line)))
	r.Logf("$ %s\n%s", strings.TrimSpace(line), out)
	return out, code
}

// onlyReads matches the commands that can be repeated until the group has settled.
var onlyReads = regexp.MustCompile(`^asctl (explain|doctor|\w+ (list|describe|pending))\b`)

// follow runs the transcripts of a page, and compares their output.
func (r *reader) follow(name string) {
	r.Helper()
	commands := shownCommands(page(r.T, name))
	if len(commands) == 0 {
		r.Fatalf("%s has no transcript", name)
	}
	_, noCurl := exec.LookPath("curl")
	for _, c := range commands {
		switch {
		case strings.HasPrefix(c.line, "curl ") && noCurl != nil:
			r.Log("NOT TESTED: a line with curl, which is not installed")
		case strings.HasPrefix(c.line, "as-receiver "):
			r.startReceiver(c.line)
		case strings.HasPrefix(c.line, "asctl event watch "): // it runs until Ctrl-C, or until its output is closed
			c.line = "grep -m 1 add-two <(exec 2>&1; " + c.line + "\n)"
			r.checkOnce(c)
		case onlyReads.MatchString(c.line):
			r.eventually(c.line, func() error { return r.check(c) })
		default:
			r.checkOnce(c)
		}
	}
}

// check runs a command. It must succeed, unless its comment says "exit code 1".
func (r *reader) check(c shownCommand) error {
	r.Helper()
	want := 0
	if strings.Contains(c.line, "# exit code 1") {
		want = 1
	}
	out, code := r.shell(c.line)
	if code != want {
		return fmt.Errorf("the exit code is %d, want %d", code, want)
	}
	if strings.Contains(c.line, "apply -f bad.yaml") && !strings.Contains(out, "this version cannot start") {
		r.Error("asctl does not say why the version has failed")
	}
	if strings.Contains(c.line, "continue-refresh") && strings.Contains(out, "waits for approval") {
		r.Error("asctl asks for the approval that it has given")
	}
	return transcript.Compare(c.output, out)
}

func (r *reader) checkOnce(c shownCommand) {
	r.Helper()
	if err := r.check(c); err != nil {
		r.Fatalf("%s: %v", c.line, err)
	}
}

// startReceiver runs the line in the background instead of another terminal.
func (r *reader) startReceiver(line string) {
	r.Helper()
	args := strings.Fields(r.adapt.Replace(line))[1:]
	process := exec.CommandContext(r.Context(), receiver(), append(args, "--listen", r.webhook)...)
	if err := process.Start(); err != nil {
		r.Fatal(err)
	}
	r.Cleanup(func() { _ = process.Wait() }) // the end of the test's context kills it
	r.eventually("the receiver listens", func() error {
		conn, err := new(net.Dialer).DialContext(r.Context(), "tcp", r.webhook)
		if err != nil {
			return err
		}
		return conn.Close()
	})
}

func (r *reader) checkNoGroupIsLeft() {
	r.Helper()
	if out, _ := r.asctl("group", "list", "-o", "name"); out != "" {
		r.Errorf("groups are left: %s", out)
	}
}

func page(t *testing.T, name string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join("..", "..", name))
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}
