package programs

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/test/binaries"
	"github.com/asctl/as/test/tier"
)

// deployment gives a busy site a new version, whose queries may take longer.
type deployment struct {
	name     string
	load     float64 // arrivals, as a multiple of the old version's capacity
	slowdown time.Duration
	status   string  // with which the new version responds to all but its health check
	want     string  // the state in which the refresh ends
	minShare float64 // of the visitors until then, who are served
	atCanary bool    // it ends before an old instance is replaced
}

var deployments = []deployment{
	{name: "five times slower", load: 0.4, slowdown: 5, want: "ROLLED_BACK", minShare: 0.85, atCanary: true},
	{name: "a good version near the capacity", load: 0.7, slowdown: 1, want: "SUCCESSFUL", minShare: 1},
	{name: "a good version at its capacity", load: 1.1, slowdown: 1, want: "SUCCESSFUL", minShare: minShare / 1.1},
	{name: "a good version at twice its capacity", load: 2, slowdown: 1, want: "SUCCESSFUL", minShare: minShare / 2},
}

var deploys = &table{title: "How a deploy ends, and the visitors who were served until then"}

// The queue hides a slow version's backlog from the refresh, and shows it an overload that no version has caused.
func TestDeploysAreJudgedUnderAQueue(t *testing.T) {
	tier.Soak(t, "habits")
	needMachine(t)
	c := startCluster(t, binaries.Dir(t))
	lanes := newLanes()
	defer lanes.wait()
	p := gunicorn
	p.instances = 4
	for index, d := range deployments {
		if !tier.HasTurn(index, 3) {
			continue
		}
		cell := deploys.cell(d.name, p.name)
		lanes.run(t, d.name, p, func(t *testing.T) {
			cell.follow(t)
			s := c.deploy(t, p, "rollout: {onChange: refresh}")
			cell.text = d.run(t, s.crowd(patience, get("/")), d.load*p.capacity(0))
		})
	}
}

// run deploys to the site of a crowd, which arrives at a rate, and returns the text of the cell.
func (d deployment) run(t *testing.T, visitors *crowd, rate float64) string {
	s := visitors.site
	visitors.arriveAt(rate, 10*time.Second)

	start := time.Now()
	s.database = startDatabase(t, s.gateway, d.slowdown*s.program.query)
	if d.status != "" {
		s.program.env = map[string]string{"STATUS": d.status}
	}
	text := s.manifest(t, "")
	ended := make(chan error, 1)
	go func() {
		_, err := s.try(text, "apply", "-f", "-")
		ended <- errors.Join(err, eventually(4*time.Minute, s.checkRefreshHasEnded))
	}()
	for len(ended) == 0 {
		visitors.arriveAt(rate, time.Second)
	}
	took := time.Since(start)
	all := visitors.wait()
	must(t, <-ended)

	t.Logf("served:failed in each 5 s from the deploy's start: %s; failures: %v", all.timeline(start), all.failures())
	t.Log(s.refreshField("message"))
	state := s.refreshField("state")
	if state != d.want {
		t.Errorf("the refresh is %s, want %s", state, d.want)
	}
	if seen := all.instances(); d.atCanary && len(seen) > s.program.instances+1 {
		t.Errorf("the version got past its canary: visitors saw %v", seen)
	}
	if float64(len(all.served())) < d.minShare*float64(len(all)) {
		t.Errorf("too many of %d visitors failed: %v", len(all), all.failures())
	}
	return fmt.Sprintf("%s after %.0f s; %d/%d", state, took.Seconds(), len(all.served()), len(all))
}

func (s *site) refreshField(name string) string {
	out, _ := s.try("", "group", "get", s.name, "--jq", ".refresh."+name) // empty without a leader
	return strings.Trim(out, "\"\n")
}

func (s *site) checkRefreshHasEnded() error {
	switch state := s.refreshField("state"); state {
	case "SUCCESSFUL", "ROLLED_BACK", "FAILED":
		return nil
	default:
		return fmt.Errorf("the refresh is %q", state)
	}
}
