package programs

import (
	"cmp"
	"fmt"
	"testing"
	"time"

	"github.com/asctl/as/test/binaries"
	"github.com/asctl/as/test/tier"
)

// event is a column of the grid: something that happens to a site for a while, between times of usual load.
type event struct {
	name     string
	load     float64       // arrivals, as a multiple of the usual capacity
	delay    time.Duration // added to each query
	settings string        // a further line of the group's spec

	// weakSpots has a lower share than minShare for programs whose limits docs/scaling/surges.md names.
	weakSpots map[string]float64
}

var events = []event{
	{name: "twice its capacity", load: 2},
	{
		name: "a slow database", load: usualLoad, delay: time.Second,
		// Each node gives the only worker a request, so a visitor waits for three slow queries.
		weakSpots: map[string]float64{"gunicorn": 0.3},
	},
	{
		name: "twice, with checks that replace", load: 2,
		settings: "healthCheck: {types: [BALANCER, PROBE], probe: {http: /up}}",
	},
}

const (
	usualLoad = 0.5

	timeBefore = 3 * time.Second
	timeAfter  = 15 * time.Second

	minShare    = 0.8              // of what the program can serve during the event
	maxRecovery = 10 * time.Second // from its end until every new request is served
)

var grid = &table{title: "Served of what the program can serve; time until all requests are served again"}

func TestProgramsServeThroughEvents(t *testing.T) {
	tier.Soak(t, "programs")
	needMachine(t)
	c := startCluster(t, binaries.Dir(t))
	lanes := newLanes()
	defer lanes.wait()
	for row, p := range programs {
		for column, e := range events {
			if !tier.HasTurn(row+column, 3) {
				continue
			}
			cell := grid.cell(p.name, e.name)
			lanes.run(t, p.name+"/"+e.name, p, func(t *testing.T) {
				cell.follow(t)
				cell.text = e.run(t, c, p)
			})
		}
	}
}

// run takes a program through the event, and returns the text of the cell.
func (e event) run(t *testing.T, c *cluster, p program) string {
	s := c.deploy(t, p, e.settings)
	remarks := ""
	if p.pooled {
		remarks = " (" + cmp.Or(s.followDoctor(t), "no advice") + ")"
	}
	capacity := func() float64 { return p.capacity(e.delay) }
	if !p.heavy {
		w := c.deployTwin(t, p)
		capacity = func() float64 { return float64(p.instances) * w.measure(e.delay, p.eventTime()) }
	}
	share, isWeak := e.weakSpots[p.name]
	if isWeak {
		remarks += " (weak spot)"
	}
	return e.happen(t, s, capacity).judge(t, cmp.Or(share, minShare)) + remarks
}

// outcome is what the visitors of a site got before, during and after an event.
type outcome struct {
	visits     visits
	start, end time.Time
	possible   float64 // how many responses the program can give between those
	instances  int
}

// happen calls capacity when the event starts, for the requests a second that the program can serve during it.
func (e event) happen(t *testing.T, s *site, capacity func() float64) outcome {
	usual := s.program.capacity(0)
	visitors := s.crowd(patience, get("/"))
	visitors.arriveAt(usualLoad*usual, timeBefore)

	o := outcome{start: time.Now(), instances: s.program.instances}
	measured := make(chan float64, 1)
	go func() { measured <- capacity() }()
	s.database.delay.Store(int64(e.delay))
	visitors.arriveAt(e.load*usual, s.program.eventTime())
	s.database.delay.Store(0)
	o.end = time.Now()

	visitors.arriveAt(usualLoad*usual, timeAfter)
	o.visits = visitors.wait()
	rate := <-measured
	ideal := s.program.capacity(e.delay)
	t.Logf("the program can serve %.1f requests/s, ideally %.1f; the test fell behind by up to %.1f s",
		rate, ideal, visitors.late.Seconds())
	if rate < ideal/2 {
		t.Error("the machine is too busy for this test, or the program is broken")
	}
	o.possible = min(e.load*usual, rate) * s.program.eventTime().Seconds()
	return o
}

// judge fails the test unless the visitors got enough, and returns the text of the cell.
func (o outcome) judge(t *testing.T, wantShare float64) string {
	t.Logf("served:failed in each 5 s from the event's start: %s; failures: %v",
		o.visits.timeline(o.start), o.visits.failures())
	served := len(o.visits.served().endedBetween(o.start, o.end))
	share := float64(served) / o.possible
	if share < wantShare {
		t.Errorf("%d requests were served during the event, of %.0f that the program can serve", served, o.possible)
	}

	var recovery time.Duration
	for _, v := range o.visits.failed() {
		recovery = max(recovery, v.start.Sub(o.end))
	}
	if recovery > maxRecovery {
		t.Errorf("a request failed that was sent %.1f s after the event's end", recovery.Seconds())
	}

	seen := o.visits.instances()
	if len(seen) > o.instances {
		t.Errorf("instances that were only busy were replaced: visitors saw %v", seen)
	}
	if recovery > timeAfter-time.Second {
		return fmt.Sprintf("%.0f %%; over %.0f s", 100*share, (timeAfter - time.Second).Seconds())
	}
	return fmt.Sprintf("%.0f %%; %.0f s", 100*share, recovery.Seconds())
}
