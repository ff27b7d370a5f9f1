package setup_test

import (
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/test/rig"
	"github.com/asctl/as/test/tier"
)

// uncheckedGroups has no balancer and no probe. A second instance of the scheduler might do harm.
const uncheckedGroups = `kind: Configuration
metadata: {name: worker}
spec: {provider: containers, memoryMib: 64, stopTimeout: 20s, image: ` + rig.Image + `:1}
---
kind: Group
metadata: {name: worker}
spec: {minSize: 3, maxSize: 5, configuration: worker}
---
kind: Group
metadata: {name: scheduler}
spec: {minSize: 1, maxSize: 1, configuration: worker}
`

// A cluster of `cluster up` has host-lost-after: 60s.
func TestASilentHostIsLostOnlyIfNoNodeReachesIt(t *testing.T) {
	tier.Soak(t, "lost-hosts")
	s := newSite(t, 1, 2, 3)
	s.you(s.up())
	s.awaitHealthy()
	s.must(os.WriteFile(s.You.Path("/root/unchecked.yaml"), []byte(uncheckedGroups), 0o644))
	s.you("asctl apply -f unchecked.yaml --wait")
	name := s.on(s.You, hostsOf("scheduler"))
	host := s.nodes[slices.IndexFunc(s.nodes, func(m *rig.Machine) bool { return m.Name == name })]
	expectSameScheduler := s.unchanged(instancesOf("scheduler"), s.You)

	s.try("only the leader is cut off", func(s *site) {
		defer s.unchanged(instancesOf("worker"), s.You)()
		leader, _ := s.roles()
		s.on(host, "iptables -I INPUT -p tcp --dport 22 -s "+leader.Address+" -j DROP")
		s.awaitFor(3*time.Minute, "asctl doctor", `node h\d reaches its engine`)
		s.you("asctl explain group worker", "Host "+name+" does not respond")
	})
	s.try("all nodes are cut off", func(s *site) {
		s.on(host, "iptables -I INPUT -p tcp --dport 22 -j DROP")
		s.awaitWorkersBeside(host, 3)
		s.you("asctl explain group scheduler", "max_size 1")
		_, _ = s.terminal("asctl doctor", func(string) {}) // it fails while there are findings
	})
	s.try("the host returns", func(s *site) {
		since := s.on(host, "date +%s")
		s.on(host, "while iptables -D INPUT 1 2>/dev/null; do :; done")
		s.await(host, "docker ps -a --format '{{.Names}}' | grep -cvx as-private-ports", "^1$")
		signals := "docker events --since " + since + " --until $(date +%s.%N) -f event=kill --format '{{.Actor.Attributes.signal}}'"
		s.match(s.on(host, signals), "^15$")
		s.await(s.You, "asctl doctor >/dev/null && echo well", "^well$")
	})
	expectSameScheduler()
	s.try("the leader's power is cut", func(s *site) {
		s.you("asctl group set-desired worker 4 --wait") // so that each host has one
		leader, _ := s.roles()
		leader.PowerOff()
		if took := s.awaitWorkersBeside(leader, 4); took > 2*time.Minute {
			s.Errorf("the workers were back only after %s", took)
		}
		_, _ = s.terminal("asctl doctor", func(string) {})
	})
}

// awaitWorkersBeside waits until n workers are in service on other hosts, and returns how long that took.
func (s *site) awaitWorkersBeside(host *rig.Machine, n int) time.Duration {
	s.Helper()
	others := strings.Replace("123", strings.TrimPrefix(host.Name, "h"), "", 1)
	return s.awaitFor(4*time.Minute, hostsOf("worker"), fmt.Sprintf(`^(h[%s] ?){%d}$`, others, n))
}

// awaitFor is await for what takes minutes. It returns how long it has waited.
func (s *site) awaitFor(limit time.Duration, script, pattern string) time.Duration {
	s.Helper()
	start := time.Now()
	for {
		output, _ := s.You.Run(s.Context(), script+" || true")
		took := time.Since(start).Round(time.Second)
		if regexp.MustCompile(pattern).MatchString(strings.TrimSpace(output)) {
			s.Logf("after %s: %s", took, output)
			return took
		}
		if took > limit {
			s.Fatalf("after %s, the output of %s does not match %q:\n%s", took, script, pattern, output)
		}
		time.Sleep(time.Second)
	}
}
