package deploytest

import (
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/asctl/as/test/cluster/nodes"
)

// exclusiveVersions stop their only instance before the next one starts.
var exclusiveVersions = []version{
	{group: "after-4s", env: "START_DELAY: 4s", rollout: "bakeTime: 10s"},
	{group: "after-20s", env: "START_DELAY: 20s", rollout: "bakeTime: 10s"},
	{group: "answers-500", env: "START_DELAY: 4s, FAULT: errors", rollout: "bakeTime: 1h", reason: "requests to new instances failed"},
}

// ExclusiveBalancer is Balancer for RunExclusive. Its pools have the default health check.
func ExclusiveBalancer() string { return balancer(exclusiveVersions, "{}") }

const exclusiveManifest = `
kind: Configuration
metadata: {name: %[1]s}
spec: {%[2]s, ports: [8080], env: {WORK: 0s, %[3]s}}
---
kind: Group
metadata: {name: %[1]s}
spec:
  minSize: 1
  maxSize: 1
  exclusive: true
  configuration: {name: %[1]s}
  balancers: [{provider: edge, pool: %[1]s}]
  rollout: {onChange: REFRESH, %[4]s}
`

// RunExclusive is Run for exclusive groups, on a cluster with the providers of ExclusiveBalancer. Only the version that
// answers 500 may fail a request. It kills no node.
func RunExclusive(t *testing.T, cluster *nodes.Cluster, asctl, template string) {
	s := &story{T: t, cluster: cluster, binary: asctl}
	var first []string
	for _, v := range exclusiveVersions {
		first = append(first, fmt.Sprintf(exclusiveManifest, v.group, template, "VERSION: v1", v.rollout))
	}
	if out, code := s.asctl(t.Context(), strings.Join(first, "---"), "apply", "-f", "-", "--wait"); code != 0 {
		t.Fatalf("the first apply exits with %d:\n%s", code, out)
	}
	node := cluster.Followers(s.leader())[0]
	for n, v := range exclusiveVersions {
		s.eventually(v.group+" serves", func() bool { return post(url(node, n)).status == http.StatusOK })
	}
	s.load = startLoad(node, exclusiveVersions)
	defer s.load.stop()
	time.Sleep(2 * time.Second) // the old versions show what clients usually get

	var applies sync.WaitGroup
	for _, v := range exclusiveVersions {
		second := fmt.Sprintf(exclusiveManifest, v.group, template, "VERSION: v2, "+v.env, v.rollout)
		applies.Go(func() {
			out, code := s.asctl(t.Context(), second, "apply", "-f", "-", "--wait")
			isBad := v.reason != ""
			if isBad != (code != 0) || !strings.Contains(out, v.reason) {
				t.Errorf("%s: apply --wait exits with %d:\n%s", v.group, code, out)
			}
		})
	}
	applies.Wait()
	s.load.stop()
	for n, v := range exclusiveVersions {
		s.checkExclusive(v, post(url(node, n)))
	}
}

// checkExclusive checks the answers during a deploy, and one after it.
func (s *story) checkExclusive(v version, last answer) {
	answers := s.load.answers(v.group)
	s.Logf("%s: %v", v.group, answers)
	isBad := v.reason != ""
	for a, count := range answers {
		isOfBadVersion := isBad && a.version == "v2"
		if a.status != http.StatusOK && !isOfBadVersion {
			s.Errorf("%s: %d requests failed with %+v", v.group, count, a)
		}
	}
	if !slices.ContainsFunc(slices.Collect(maps.Keys(answers)), func(a answer) bool { return a.version == "v2" }) {
		s.Errorf("%s: no request has reached the new version", v.group)
	}
	want := "v2"
	if isBad {
		want = "v1"
	}
	if last.status != http.StatusOK || last.version != want {
		s.Errorf("%s: the group answers %+v, want %s", v.group, last, want)
	}
}
