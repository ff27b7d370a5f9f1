package cluster_test

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/test/cluster/nodes"
)

// TestReadmeAndTourWork runs the commands of the README's quick start and of the
// tour in a shell, line by line.
func TestReadmeAndTourWork(t *testing.T) {
	t.Parallel()
	tools := t.TempDir()
	for name, binary := range map[string]string{"asctl": asctl(), "as-receiver": receiver()} {
		if err := os.Symlink(binary, filepath.Join(tools, name)); err != nil {
			t.Fatal(err)
		}
	}
	path := "PATH=" + tools + ":" + os.Getenv("PATH")
	w := start(t, nodes.Options{
		// The simulated cloud is one more compute provider.
		Providers: strings.Replace(processProviders(), "  balancer:\n", "    sim: {type: sim, directory: {{.Shared}}/sim}\n  balancer:\n", 1),
	})
	ports, err := nodes.FreePorts(1)
	if err != nil {
		t.Fatal(err)
	}
	addresses := strings.NewReplacer("127.0.0.1:9090", ports[0], "127.0.0.1:7480", w.Nodes[0].HTTP, "127.0.0.1:7500", w.Nodes[0].Balancer)

	script := []string{"set -eux"}
	for _, line := range append(quickStart(t), tour(t)...) {
		script = append(script, asTyped(addresses.Replace(line), ports[0])...)
	}
	if _, err := exec.LookPath("curl"); err != nil {
		t.Log("NOT TESTED: the lines with curl, which make test-real installs")
		script = append([]string{"curl() { :; }"}, script...)
	}
	// Notices that found no receiver are repeated with growing pauses, and those of an
	// instance are sent in order.
	ctx, cancel := context.WithTimeout(context.Background(), 2*patience)
	defer cancel()
	c := exec.CommandContext(ctx, "bash", "-c", strings.Join(script, "\n"))
	c.Dir, c.WaitDelay = w.Dir, time.Second
	c.Env = append(os.Environ(), path, "AS_ADDR="+strings.Join(w.GRPCAddresses(), ","), "NO_COLOR=1")
	if text, err := c.CombinedOutput(); err != nil {
		t.Fatalf("%v:\n%s", err, text)
	}
	if out, _ := w.asctl("group", "list", "-o", "name"); out != "" {
		t.Errorf("groups are left: %s", out)
	}
}

// asTyped returns the commands for a line of the quick start. They run the receiver on a free port, and in the
// background instead of another terminal.
func asTyped(line, listen string) []string {
	switch {
	case strings.HasPrefix(line, "as-receiver "):
		host, port, _ := strings.Cut(listen, ":")
		return []string{
			line + " --listen " + listen + " &", "trap 'kill $!; wait' EXIT",
			"until (: < /dev/tcp/" + host + "/" + port + ") 2> /dev/null; do sleep 0.1; done",
		}
	case strings.HasPrefix(line, "asctl activity list web"): // the text below it has the watch, which a later event ends
		return []string{line, "grep -q add-two <(asctl event watch web --after 0 2>&1)"}
	case strings.HasPrefix(line, "asctl example hooks"):
		return []string{line, "sed -i s/127.0.0.1:9090/" + listen + "/ hooks.yaml"}
	}
	return []string{line}
}

// quickStart returns the commands of the README's quick start that have a prompt.
func quickStart(t *testing.T) (commands []string) {
	t.Helper()
	_, section, _ := strings.Cut(page(t, "README.md"), "\n## Quick start\n")
	section, _, _ = strings.Cut(section, "\n## ")
	for line := range strings.Lines(section) {
		if command, ok := strings.CutPrefix(line, "$ "); ok {
			commands = append(commands, strings.TrimSpace(command))
		}
	}
	if len(commands) == 0 {
		t.Fatal("README.md has no commands in its section Quick start")
	}
	return commands
}

// tour returns all lines in the code blocks of the tour, and of the section that it links to for a receiver of hooks.
func tour(t *testing.T) (commands []string) {
	t.Helper()
	_, receiving, found := strings.Cut(page(t, "docs/hooks.md"), "\n## Be notified\n")
	if !found {
		t.Fatal("docs/hooks.md has no section Be notified")
	}
	for n, part := range strings.Split(page(t, "docs/tour.md")+receiving, "```\n") {
		if n%2 == 0 {
			continue
		}
		for line := range strings.Lines(part) {
			commands = append(commands, strings.TrimSpace(line))
		}
	}
	if len(commands) == 0 {
		t.Fatal("docs/tour.md has no code blocks")
	}
	return commands
}

func page(t *testing.T, name string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join("..", "..", name))
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}
