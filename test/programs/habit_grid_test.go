package programs

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/asctl/as/test/binaries"
	"github.com/asctl/as/test/tier"
)

// habit is a use of a site that a concurrency limit could harm. Its visitors are patient.
type habit struct {
	name     string
	programs []program
	do       visitor
	count    int           // of its visitors
	within   time.Duration // in which they arrive
	beside   float64       // ordinary visitors a second, meanwhile
	takes    time.Duration // the longest that a visit takes by itself, or the server for all of a burst
}

var habits = []habit{
	{name: "a burst", programs: []program{gunicorn}, do: get("/"), count: 250, takes: 25 * time.Second, within: time.Second},
	{name: "a burst", programs: []program{puma, php}, do: get("/"), count: 600, takes: 25 * time.Second, within: 2 * time.Second},
	{
		name: "long polls", programs: []program{idle(node), idle(uvicorn)},
		do: get("/?takes=20s"), count: 300, takes: 20 * time.Second, within: 3 * time.Second, beside: 5,
	},
	{
		name: "long polls", programs: []program{tomcat},
		do: get("/?takes=20s"), count: 150, takes: 20 * time.Second, within: 3 * time.Second, beside: 5,
	},
	{name: "WebSockets", programs: []program{idle(uvicorn)}, do: chat, count: 200, takes: 20 * time.Second, within: 3 * time.Second, beside: 5},
	{
		name: "event streams", programs: []program{idle(node)},
		do: listen, count: 100, takes: 20 * time.Second, within: 3 * time.Second, beside: 5,
	},
	{
		name: "event streams", programs: []program{gunicornThreads, puma},
		do: listen, count: 3, takes: 20 * time.Second, within: time.Second, beside: 3,
	},
	{
		name: "slow uploads", programs: []program{idle(node), puma, php},
		do: upload, count: 30, takes: 20 * time.Second, within: 3 * time.Second, beside: 5,
	},
	{name: "slow uploads", programs: []program{gunicornThreads}, do: upload, count: 3, takes: 20 * time.Second, within: time.Second, beside: 3},
	{
		name: "requests of a minute", programs: []program{gunicornThreads, puma},
		do: get("/?takes=1m"), count: 3, takes: time.Minute, within: time.Second, beside: 3,
	},
	{
		name: "beacons", programs: []program{gunicorn, gunicornThreads, idle(node)},
		do: beacon, count: 100, takes: 10 * time.Second, within: 2 * time.Second,
	},
	{
		name: "a steady load", programs: []program{lingering("closes-late", "0.3"), lingering("never-closes", "86400")},
		do: get("/"), count: 400, takes: time.Second, within: 20 * time.Second,
	},
}

// idle returns a program that does not compute, and so has no limit of CPU.
func idle(p program) program {
	p.cpu = 0
	return p
}

// lingering returns a server that closes an empty connection after some seconds.
func lingering(name, seconds string) program {
	return program{
		name: name, needs: map[string]string{"python3": "python3"},
		command: `python3 "$APP/lingering.py"`, env: map[string]string{"LINGER": seconds},
		instances: 2, query: time.Second,
	}
}

var habitGrid = &table{title: "Served of all, and the time within which 95 % of those were served"}

func TestHabitsAndHangsCostFewRequests(t *testing.T) {
	tier.Soak(t, "habits")
	needMachine(t)
	c := startCluster(t, binaries.Dir(t))
	lanes := newLanes()
	defer lanes.wait()
	start := func(name string, p program, settings string, play func(*site) []result) {
		cell := habitGrid.cell(name+", "+p.name, "served")
		lanes.run(t, name+"/"+p.name, p, func(t *testing.T) {
			cell.follow(t)
			results := play(c.deploy(t, p, settings))
			cell.text = describe(results)
			for _, r := range results {
				r.judge(t)
			}
		})
	}
	for _, h := range hangs {
		start(h.name, h.program, h.settings(), h.play)
	}
	for row, h := range habits {
		for column, p := range h.programs {
			if tier.HasTurn(row+column, 3) {
				start(h.name, p, "", h.play)
			}
		}
	}
}

// result is what one kind of visitors got.
type result struct {
	who     string
	visits  visits
	mayLose float64       // the share of them that may fail
	maxWait time.Duration // of 95 % of them; 0: as long as they are willing to wait
}

func (h habit) play(s *site) []result {
	visitors := s.crowd(90*time.Second, h.do)
	ordinary := s.crowd(patience, get("/"))
	ended := make(chan visits, 1)
	go func() {
		visitors.arrive(h.count, h.within)
		ended <- visitors.wait()
	}()
	for len(ended) == 0 {
		ordinary.arriveAt(h.beside, time.Second)
	}
	results := []result{{visits: <-ended, maxWait: h.takes*5/4 + time.Second}}
	if h.beside > 0 {
		results = append(results, result{who: "others ", visits: ordinary.wait()})
	}
	return results
}

func (r result) judge(t *testing.T) {
	if r.share() < 1-r.mayLose {
		t.Errorf("too few are served: %s; failures: %v", r, r.visits.failures())
	}
	if r.maxWait > 0 && r.p95() > r.maxWait {
		t.Errorf("visitors wait longer than %s: %s", r.maxWait, r)
	}
}

func (r result) share() float64 { return float64(len(r.visits.served())) / float64(len(r.visits)) }

func (r result) p95() time.Duration {
	var times []time.Duration
	for _, v := range r.visits.served() {
		times = append(times, v.end.Sub(v.start))
	}
	if len(times) == 0 {
		return 0
	}
	slices.Sort(times)
	return times[len(times)*95/100]
}

func (r result) String() string {
	return fmt.Sprintf("%s%d/%d, %.1f s", r.who, len(r.visits.served()), len(r.visits), r.p95().Seconds())
}

func describe(results []result) string {
	text := results[0].String()
	for _, r := range results[1:] {
		text += "; " + r.String()
	}
	return text
}
