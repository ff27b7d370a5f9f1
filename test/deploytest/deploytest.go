// Package deploytest deploys a good and four bad versions of examples/webapp to a running cluster, under load and while
// leaders are killed. It sees the cluster as a user does: through asctl, REST and the built-in balancer.
//
// A new leader holds refreshes for 10 s. So each version has a group of its own, and all are deployed concurrently.
package deploytest

import (
	"context"
	"fmt"
	"os/exec"
	"path"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/asctl/as/test/cluster/nodes"
)

// timeout bounds each wait. Machines that run tests are slow.
const timeout = 3 * time.Minute

// version is the second version of a group.
type version struct {
	group string
	env   string // beside VERSION
	// rollout has no limit that a slow machine could exceed, except the one that the version is to exceed.
	rollout string
	reason  string // matches the message of the refresh; "": the version is good
}

var versions = []version{
	{group: "good", rollout: "checkpoints: [60]"},
	// The exit status of a process is lost with the leader that started it.
	{group: "exit", env: "FAULT: exit, START_DELAY: 2s",
		reason: `^i-\w+ failed: .*(exit (status|code) 1|not running); last output: .*this version cannot start`},
	{group: "unready", env: "FAULT: unready", reason: `^i-\w+ failed: .*\b503\b`},
	{group: "errors", env: "FAULT: errors",
		reason: `^\d+ of \d+ requests to new instances failed, against 0 of \d+ to old ones`},
	{group: "slow", env: "FAULT: slow", rollout: "maxLatencyFactor: 2", reason: `^the p90 latency of new instances is `},
}

// size is the group's desired capacity. The good group needs a canary, a wave to its checkpoint and one after it.
func (v version) size() int {
	if v.reason == "" {
		return 3
	}
	return 1
}

// Balancer returns the entry "balancer" of the nodes' providers. The pools of a node share the port of Node.Balancer, each
// on a loopback address of its own.
func Balancer() string {
	return balancer(versions, "{http: /healthz, interval: 500ms, timeout: 10s, healthy-threshold: 1}")
}

func balancer(versions []version, healthCheck string) string {
	text := "  balancer:\n    edge:\n      type: builtin\n      pools:\n"
	for n, v := range versions {
		text += fmt.Sprintf(`        %s:
          listen: '127.0.0.%d{{slice .Balancer (len "127.0.0.1")}}'
          mode: http
          health-check: %s
`, v.group, n+1, healthCheck)
	}
	return text
}

// url returns where the node serves the pool of versions[n].
func url(node *nodes.Node, n int) string {
	return fmt.Sprintf("http://127.0.0.%d%s/", n+1, strings.TrimPrefix(node.Balancer, "127.0.0.1"))
}

// manifest has waits that do not end before the evidence against a bad version is in, however slow the machine is.
const manifest = `
kind: Configuration
metadata: {name: %[1]s}
spec: {%[2]s, ports: [8080], env: {WORK: 0s, %[3]s}}
---
kind: Group
metadata: {name: %[1]s}
spec:
  minSize: %[4]d
  maxSize: %[4]d
  configuration: {name: %[1]s}
  balancers: [{provider: edge, pool: %[1]s}]
  healthCheck: {types: [BALANCER]}
  defaultWarmup: 1s
  rollout: {onChange: REFRESH, checkpointDelay: 1h, bakeTime: 1h, %[5]s}
`

// story is one run.
type story struct {
	*testing.T
	cluster *nodes.Cluster
	binary  string
	load    *load
}

// Run deploys the versions. The cluster has three nodes with the providers of Balancer. template has the fields of a
// configuration that runs examples/webapp, such as "provider: local, command: [as-webapp]".
func Run(t *testing.T, cluster *nodes.Cluster, asctl, template string) {
	s := &story{T: t, cluster: cluster, binary: asctl}
	var first []string
	for _, v := range versions {
		first = append(first, fmt.Sprintf(manifest, v.group, template, "VERSION: v1", v.size(), v.rollout))
	}
	if out, code := s.asctl(t.Context(), strings.Join(first, "---"), "apply", "-f", "-", "--wait"); code != 0 {
		t.Fatalf("the first apply exits with %d:\n%s", code, out)
	}
	s.must("group", "update", "unready", "--launch-timeout", "25s")
	old := map[string][]string{}
	for _, v := range versions {
		old[v.group] = s.instances(v.group)
	}
	s.awaitAnswers(func(version) string { return "v1" })
	s.load = startLoad(cluster.Followers(s.leader())[0], versions)
	defer s.load.stop()

	ctx, cancel := context.WithCancel(t.Context())
	var applies sync.WaitGroup
	defer applies.Wait()
	defer cancel()
	outputs, codes := make([]string, len(versions)), make([]int, len(versions))
	for n, v := range versions {
		second := fmt.Sprintf(manifest, v.group, template, "VERSION: v2, "+v.env, v.size(), v.rollout)
		applies.Go(func() {
			outputs[n], codes[n] = s.asctl(ctx, second, "apply", "-f", "-", "--wait")
			t.Logf("%s: apply --wait exits with %d:\n%s", v.group, codes[n], outputs[n])
		})
	}
	s.killLeaders()
	applies.Wait()

	s.awaitAnswers(func(v version) string {
		if v.reason == "" {
			return "v2"
		}
		return "v1"
	})
	s.eventually("the load has reached the old and the new instances of the good group", func() bool {
		return len(s.load.answers("good")) >= 2*len(old["good"])
	})
	s.load.stop()
	for n, v := range versions {
		s.checkOutcome(v, outputs[n], codes[n], old[v.group])
		s.checkRequests(v, s.load.answers(v.group), old[v.group])
	}
}

// killLeaders kills one leader among the canaries, and the next one after the good canary's promotion. It shortens each
// wait of the good version only after the kill that has to precede its end.
func (s *story) killLeaders() {
	s.eventually("all refreshes have launched their canaries", func() bool {
		groups := s.groups()
		return !slices.ContainsFunc(versions, func(v version) bool {
			g := groups[v.group]
			return g.Refresh.State == "" || g.Refresh.State == "CANARY" && g.Counts.Total == v.size()
		})
	})
	s.killLeader()
	s.must("group", "update", "good", "--checkpoint-delay", "1s")
	s.eventually("the good canary is promoted", func() bool { return s.groups()["good"].Refresh.State != "CANARY" })
	s.killLeader()
	s.must("group", "update", "good", "--bake-time", "1s")
}

// killLeader kills the leader, which gets no requests by then, and restarts it when another node leads.
func (s *story) killLeader() {
	leader := s.leader()
	s.load.avoid(leader, s.cluster.Followers(leader))
	groups := s.groups()
	leader.Kill()
	for _, v := range versions {
		s.Logf("kill -9 of %s, with %s at %+v", leader.ID, v.group, groups[v.group].Refresh)
	}
	s.leader()
	ctx, cancel := context.WithTimeout(s.Context(), timeout)
	defer cancel()
	if err := leader.Start(); err != nil {
		s.Fatal(err)
	}
	if err := s.cluster.WaitReady(ctx); err != nil {
		s.Fatal(err)
	}
}

func (s *story) checkOutcome(v version, output string, code int, old []string) {
	// A refresh ends while the instances that it removed may still drain and stop.
	s.eventually("the removed instances of "+v.group+" are gone", func() bool {
		return !strings.Contains(s.must("instance", "list", v.group), "TERMINATING")
	})
	g, now := s.groups()[v.group], s.instances(v.group)
	if v.reason == "" {
		kept := slices.ContainsFunc(now, func(id string) bool { return slices.Contains(old, id) })
		if code != 0 || g.Refresh.State != "SUCCESSFUL" || g.LaunchConfiguration.Version != 2 || kept || len(now) != len(old) {
			s.Errorf("%s: exit code %d, %+v, instances %v after %v", v.group, code, g, now, old)
		}
		return
	}
	if code != 1 || g.Refresh.State != "ROLLED_BACK" || g.LaunchConfiguration.Version != 1 || !slices.Equal(now, old) {
		s.Errorf("%s: exit code %d, %+v, instances %v after %v", v.group, code, g, now, old)
	}
	isMissing := func(clause string) bool { return !strings.Contains(output, clause) }
	isPrinted := !slices.ContainsFunc(strings.Split(g.Refresh.Message, "; "), isMissing) // each clause once, when it is new
	if !regexp.MustCompile(v.reason).MatchString(g.Refresh.Message) || !isPrinted {
		s.Errorf("%s: the message %q should match %q, and apply should print it", v.group, g.Refresh.Message, v.reason)
	}
}

// checkRequests allows no failure but the responses of the canary that answers 500, and no second instance of a bad version.
func (s *story) checkRequests(v version, answers map[answer]int, old []string) {
	s.Logf("%s: %v", v.group, answers)
	var newer []string
	for a, count := range answers {
		if a.status != 200 && (v.group != "errors" || a.status != 500 || a.version != "v2") {
			s.Errorf("%s: %d requests failed with %+v", v.group, count, a)
		} else if !slices.Contains(old, a.instance) {
			newer = append(newer, a.instance)
		}
	}
	if want := map[string]int{"good": v.size(), "errors": 1, "slow": 1}[v.group]; len(newer) != want {
		s.Errorf("%s: the new instances %v got requests, want %d", v.group, newer, want)
	}
}

// awaitAnswers waits until each node passes requests to all instances of each group, and these have the wanted version.
func (s *story) awaitAnswers(want func(version) string) {
	for n, v := range versions {
		for _, node := range s.cluster.Nodes {
			s.eventually(fmt.Sprintf("%s serves %s of %s", node.ID, want(v), v.group), func() bool {
				seen := map[string]bool{}
				for range 8 * v.size() {
					a := post(url(node, n))
					if a.status != 200 || a.version != want(v) {
						return false
					}
					seen[a.instance] = true
				}
				return len(seen) == v.size()
			})
		}
	}
}

type group struct {
	Name                string
	Counts              struct{ Total int }
	LaunchConfiguration struct{ Version int }
	Refresh             struct{ State, Message string }
}

// groups returns the groups by id. It uses REST, since starting asctl takes long enough to miss a moment.
func (s *story) groups() map[string]group {
	var list struct{ Groups []group }
	s.eventually("the groups are listed", func() bool {
		return s.cluster.Nodes[0].Get(s.Context(), "/v1/namespaces/default/groups", &list) == nil
	})
	groups := map[string]group{}
	for _, g := range list.Groups {
		groups[path.Base(g.Name)] = g
	}
	return groups
}

// instances returns the sorted ids of the group's instances.
func (s *story) instances(group string) (ids []string) {
	for name := range strings.FieldsSeq(s.must("instance", "list", group, "-o", "name")) {
		ids = append(ids, path.Base(name))
	}
	slices.Sort(ids)
	return ids
}

func (s *story) leader() *nodes.Node {
	ctx, cancel := context.WithTimeout(s.Context(), timeout)
	defer cancel()
	leader, err := s.cluster.Leader(ctx)
	if err != nil {
		s.Fatal(err)
	}
	return leader
}

// asctl returns both outputs of a command, and its exit code.
func (s *story) asctl(ctx context.Context, input string, args ...string) (string, int) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	c := exec.CommandContext(ctx, s.binary, append([]string{"--addr", strings.Join(s.cluster.GRPCAddresses(), ",")}, args...)...)
	c.Stdin = strings.NewReader(input)
	out, err := c.CombinedOutput()
	if c.ProcessState == nil {
		return err.Error(), -1
	}
	return string(out), c.ProcessState.ExitCode()
}

func (s *story) must(args ...string) string {
	s.Helper()
	out, code := s.asctl(s.Context(), "", args...)
	if code != 0 {
		s.Fatalf("asctl %s exits with %d:\n%s", strings.Join(args, " "), code, out)
	}
	return out
}

func (s *story) eventually(what string, holds func() bool) {
	s.Helper()
	for deadline := time.Now().Add(timeout); !holds(); time.Sleep(100 * time.Millisecond) {
		if time.Now().After(deadline) {
			s.Fatalf("not within %s: %s\n%s", timeout, what, s.must("group", "list", "-o", "yaml"))
		}
	}
}
