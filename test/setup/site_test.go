package setup_test

import (
	"bufio"
	"context"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/providers/contracttest"
	"github.com/asctl/as/test/rig"
)

const (
	shop             = "shop.example.com"
	clusterDirectory = "/root/.config/as/clusters/main"
	listHosts        = `asctl host list --jq '[.hosts[] | (.name | split("/")[-1]) + " " + .state] | join(", ")'`
)

// site is a rig with the hosts that are, or will be, the nodes of a cluster.
type site struct {
	*testing.T
	*rig.Rig
	nodes []*rig.Machine
}

// newSite boots a rig with those hosts, to which the name of the shop resolves.
func newSite(t *testing.T, nodes ...int) *site {
	t.Helper()
	if os.Getuid() != 0 {
		t.Skip("only root can boot machines")
	}
	for program, debian := range rig.Programs {
		contracttest.NeedProgram(t, program, debian)
	}
	t.Parallel()
	s := &site{T: t}
	var err error
	s.Rig, err = rig.Start(t.Context(), programs(t))
	s.must(err)
	t.Cleanup(s.Close)
	t.Cleanup(s.logFailure)
	s.nodes = s.boot(nodes...)
	s.must(s.Resolve(t.Context(), shop, s.nodes...))
	return s
}

func (s *site) logFailure() {
	if !s.Failed() {
		return
	}
	for _, m := range append(s.nodes, s.Services) {
		log, _ := m.Run(context.Background(), "journalctl -q -n 30 -u asserver -u pebble")
		s.Logf("the log of %s:\n%s", m.Name, log)
	}
}

// try runs a subtest, and reports whether it has passed.
func (s *site) try(name string, test func(*site)) bool {
	return s.Run(name, func(t *testing.T) { test(&site{T: t, Rig: s.Rig, nodes: s.nodes}) })
}

// step runs a subtest on which the following ones depend.
func (s *site) step(name string, test func(*site)) {
	if !s.try(name, test) {
		s.FailNow()
	}
}

func (s *site) must(err error) {
	s.Helper()
	if err != nil {
		s.Fatal(err)
	}
}

func (s *site) boot(numbers ...int) []*rig.Machine {
	s.Helper()
	hosts, err := s.BootHosts(s.Context(), numbers...)
	s.must(err)
	return hosts
}

// on runs a script that must succeed, and returns its output.
func (s *site) on(m *rig.Machine, script string, args ...string) string {
	s.Helper()
	ctx, cancel := context.WithTimeout(s.Context(), 2*rig.Timeout)
	defer cancel()
	output, err := m.Run(ctx, script, args...)
	s.must(err)
	return strings.TrimSpace(output)
}

// await repeats a script until its output matches.
func (s *site) await(m *rig.Machine, script, pattern string) {
	s.Helper()
	s.must(rig.Retry(s.Context(), func() error {
		if output, _ := m.Run(s.Context(), script); !regexp.MustCompile(pattern).MatchString(strings.TrimSpace(output)) {
			return fmt.Errorf("%s: the output of %s does not match %q:\n%s", m.Name, script, pattern, output)
		}
		return nil
	}))
}

// terminal runs a command on your computer, and logs each line with its time. watch sees the lines as they appear.
func (s *site) terminal(command string, watch func(line string)) (string, error) {
	s.Helper()
	ctx, cancel := context.WithTimeout(s.Context(), 3*rig.Timeout)
	defer cancel()
	c := s.You.Command(ctx, "exec 2>&1; "+command)
	pipe, err := c.StdoutPipe()
	s.must(err)
	defer context.AfterFunc(ctx, func() { pipe.Close() })()
	s.must(c.Start())
	var output, transcript strings.Builder
	start := time.Now()
	for lines := bufio.NewScanner(pipe); lines.Scan(); {
		fmt.Fprintln(&output, lines.Text())
		fmt.Fprintf(&transcript, "%5.1fs  %s\n", time.Since(start).Seconds(), lines.Text())
		watch(lines.Text())
	}
	err = c.Wait()
	s.Logf("\nyou$ %s\n%s%5.1fs  (%s)", command, &transcript, time.Since(start).Seconds(), c.ProcessState)
	s.must(ctx.Err())
	return output.String(), err
}

// you runs a command in the terminal. It must succeed, with output that matches the patterns.
func (s *site) you(command string, patterns ...string) {
	s.Helper()
	output, err := s.terminal(command, func(string) {})
	s.must(err)
	s.match(output, patterns...)
}

func (s *site) match(text string, patterns ...string) {
	s.Helper()
	for _, pattern := range patterns {
		if !regexp.MustCompile(pattern).MatchString(text) {
			s.Errorf("no match for %q in:\n%s", pattern, text)
		}
	}
}

// up returns the command that sets up the nodes.
func (s *site) up() string { return rig.ClusterUp + rig.Logins(s.nodes...) }

// writeManifest writes NAME.yaml, a group of two containers for NAME.example.com. spec has at least the image.
func (s *site) writeManifest(name, spec string) {
	s.Helper()
	s.must(os.WriteFile(s.You.Path("/root/"+name+".yaml"), fmt.Appendf(nil, `kind: Configuration
metadata: {name: %[1]s}
spec: {provider: containers, ports: [8080], memoryMib: 64, %[2]s}
---
kind: Group
metadata: {name: %[1]s}
spec:
  minSize: 2
  maxSize: 12
  configuration: %[1]s
  balancers: [{provider: edge, pool: web, hostnames: [%[1]s.example.com], healthPath: /up}]
`, name, spec), 0o644))
}

// deployShop runs the second and the third of the three commands.
func (s *site) deployShop() {
	s.Helper()
	s.writeManifest("shop", "image: "+rig.Image+":1")
	s.you("asctl apply -f shop.yaml --wait")
	s.you("curl -fsS https://"+shop+"/", `^i-\w+ v1\n$`)
}

// awaitHealthy waits until the cluster consists of the nodes, and each is a healthy voter and a ready host.
func (s *site) awaitHealthy() {
	s.Helper()
	var names []string
	for _, node := range s.nodes {
		names = append(names, node.Name)
		s.await(s.You, listHosts, node.Name+" READY")
	}
	s.await(s.You, `asctl cluster status --jq '[.nodes[] | select(.voter and .health == "HEALTHY").id] | sort | join(" ")'`,
		"^"+strings.Join(names, " ")+"$")
}

func (s *site) roles() (leader *rig.Machine, followers []*rig.Machine) {
	s.Helper()
	var n int
	s.must(rig.Retry(s.Context(), func() error {
		id, _ := s.You.Run(s.Context(), "asctl cluster status --jq .leader")
		if n = slices.IndexFunc(s.nodes, func(m *rig.Machine) bool { return m.Name+"\n" == id }); n < 0 {
			return fmt.Errorf("the leader is %q", id)
		}
		return nil
	}))
	return s.nodes[n], slices.Concat(s.nodes[:n], s.nodes[n+1:])
}

// Scripts for unchanged.
const (
	serviceStarts = "systemctl show -p InvocationID asserver docker ssh"
	containers    = "docker ps --format '{{.Names}}' | sed -E '/^as-(probe|meter)/d' | " +
		"xargs -r docker inspect -f '{{.Id}} {{.State.StartedAt}}'"
	// installation describes all that the setup may create or start.
	installation = serviceStarts + `; ls /var/lib /var/log /home
		find /etc /usr/bin /lib/systemd/system /var/lib/as-* /home/as-* ! -type d -printf '%p %m %u %T@\n' 2>&1 || true`
)

// unchanged runs a script on the machines. The function that it returns fails the test if the output has changed.
func (s *site) unchanged(script string, machines ...*rig.Machine) func() {
	s.Helper()
	balance := map[string]int{}
	count := func(sign int) {
		for _, m := range machines {
			for line := range strings.SplitSeq(s.on(m, script), "\n") {
				balance[m.Name+": "+line] += sign
			}
		}
	}
	count(-1)
	return func() {
		s.Helper()
		count(1)
		for line, n := range balance {
			if n != 0 {
				s.Errorf("unwanted change: %+d %s", n, line)
			}
		}
	}
}

// authorityCount returns how often pebble has logged a text.
func (s *site) authorityCount(text string) int {
	s.Helper()
	return strings.Count(s.on(s.Services, "journalctl --sync; journalctl -u pebble -o cat"), text)
}
