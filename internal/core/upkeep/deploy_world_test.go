package upkeep_test

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control/controltest"
	"github.com/asctl/as/internal/core/judge"
	"github.com/asctl/as/internal/core/outcome"
	"github.com/asctl/as/internal/core/plan"
	"github.com/asctl/as/internal/core/upkeep"
	"github.com/asctl/as/internal/fsm"
)

// behaviour is what the instances of one image do.
type behaviour struct {
	fails, refuses float64 // the shares of 5xx or failed tasks, and of 4xx
	latency        time.Duration
	hangs          bool          // no request ends
	failsProbe     bool          // as it does if all requests fail
	loadsFor       time.Duration // it fails the probe for that long
	isSilent       bool          // the busy check has no answer
	isFrozen       bool          // no listing shows the machine
	isMissing      bool          // no host gets the image
}

// witness says who counts the work of the group.
type witness int

const (
	builtIn witness = iota
	haproxy
	tcpPool
	busyCheck
	ruleCounters
	watchedGroup
)

// deployWorld has the group web, its work, and a leader that looks every 2 s. It writes down each change of the refresh.
type deployWorld struct {
	deployment
	random    *rand.Rand
	witness   witness
	perSecond float64
	images    map[string]behaviour
	probed    int // counts the probes
	// client returns the instance of the next request, and whether that fails in any version. It may be nil.
	client  func(serving []*autoscaling.Instance) (*autoscaling.Instance, bool)
	isBlind bool // the rule's counters cannot be read

	leader leaderMemory
	totals map[autoscaling.InstanceID]outcome.Counts
	tasks  outcome.Counts

	start autoscaling.Time
	text  strings.Builder
	last  string
	// tellsRecords adds the whole record to each line, and the time of the next pass.
	tellsRecords bool
	wake         autoscaling.Time
}

// leaderMemory is lost with the leader.
type leaderMemory struct {
	since     autoscaling.Time
	series    map[autoscaling.InstanceID]outcome.Series
	requests  []servedRequest
	responses []judge.ResponseSample
	tasks     judge.TaskHistory
	probes    map[autoscaling.InstanceID]judge.Probe
}

type servedRequest struct {
	time            autoscaling.Time
	image           string
	failed, refused bool
}

func newDeployWorld(t *testing.T, seed uint64, by witness, group string) *deployWorld {
	w := &deployWorld{
		deployment: newDeployment(t, group, nil), random: rand.New(rand.NewPCG(seed, 1)), witness: by, perSecond: 5,
		images: map[string]behaviour{}, totals: map[autoscaling.InstanceID]outcome.Counts{},
	}
	w.changeLeader()
	switch by {
	case busyCheck:
		w.edit(func(g *autoscaling.GroupSpec) {
			g.Balancers = nil
			g.BusyCheck = &autoscaling.BusyCheck{Command: []string{"busy"}, MaxBusyTime: time.Minute}
		})
	case ruleCounters:
		w.edit(func(g *autoscaling.GroupSpec) { g.Balancers = nil })
		w.addCountingRule()
	case watchedGroup:
		w.edit(func(g *autoscaling.GroupSpec) { g.Balancers = nil })
		w.run("group proxy max=1 configuration=web pools=edge/web")
		w.editRollout(func(r *autoscaling.Rollout) { r.Watch = []string{"proxy"} })
	}
	w.Drive()
	w.start = w.Now
	return w
}

func (w *deployWorld) addCountingRule() {
	w.Write(func(tx *fsm.Tx) {
		load := &autoscaling.LoadRule{Metric: autoscaling.Metric{Source: "queue"}, PerInstance: 1, Failed: "f", Ended: "e"}
		rule := &autoscaling.Rule{Group: w.Group("web").UID, Load: load}
		rule.Namespace = "default"
		rule.ID = "queue"
		rule.UID = tx.NewUID()
		tx.PutRule(rule)
	})
}

func (w *deployWorld) changeLeader() {
	w.leader = leaderMemory{since: w.Now, series: map[autoscaling.InstanceID]outcome.Series{}}
	w.leader.probes = map[autoscaling.InstanceID]judge.Probe{}
}

func (w *deployWorld) behaviourOf(i *autoscaling.Instance) behaviour { return w.images[w.image(i)] }

func (w *deployWorld) inService() []*autoscaling.Instance {
	all := slices.Collect(w.View().Instances(w.Group("web").UID))
	return slices.DeleteFunc(all, func(i *autoscaling.Instance) bool { return i.State != autoscaling.InService })
}

// work deals the requests or tasks of 2 s to the instances in service, and lets the leader read the counts.
func (w *deployWorld) work() {
	serving := w.inService()
	more := map[autoscaling.InstanceID]outcome.Counts{}
	var sum outcome.Counts
	for n := int(2*w.perSecond + w.random.Float64()); n > 0 && len(serving) > 0; n-- {
		i := serving[w.random.IntN(len(serving))]
		failsAnyway := false
		if w.client != nil {
			i, failsAnyway = w.client(serving)
		}
		b := w.behaviourOf(i)
		request := servedRequest{w.Now, w.image(i), w.random.Float64() < b.fails || failsAnyway, w.random.Float64() < b.refuses}
		w.leader.requests = append(w.leader.requests, request)
		one := outcome.Counts{Ended: 1}
		if request.failed {
			one.Failed = 1
		}
		if !b.hangs {
			more[i.ID] = more[i.ID].Plus(one)
			sum = sum.Plus(one)
		}
	}
	for _, i := range serving {
		w.totals[i.ID] = w.totals[i.ID].Plus(more[i.ID])
		if _, wasRead := w.leader.series[i.ID]; !wasRead {
			more[i.ID] = w.totals[i.ID]
		}
		if !w.behaviourOf(i).isSilent {
			s := w.leader.series[i.ID].With(i, more[i.ID], w.Now)
			s.Awaited = 0
			if w.witness == haproxy && w.behaviourOf(i).hangs {
				s.Awaited = 10
			}
			w.leader.series[i.ID] = s
		}
	}
	w.tasks = w.tasks.Plus(sum)
	if !w.isBlind {
		reading := autoscaling.CounterReading{CountersID: 1, Totals: w.tasks}
		w.leader.tasks = w.leader.tasks.With(reading, w.Now, w.Group("web").Refresh)
	}
	w.leader.responses = append(w.leader.responses, judge.ResponseSample{Time: w.Now, Requests: sum.Ended, Errors: sum.Failed})
}

// cohort returns what the built-in balancer has seen of the new or the old instances since a time.
func (w *deployWorld) cohort(isNew bool, since autoscaling.Time) (c autoscaling.CohortTraffic, s judge.Shares, stalled time.Duration) {
	f := w.Group("web").Refresh
	target := w.View().ConfigurationVersion(f.Target.Configuration, f.Target.Version).Template.Image
	var counts judge.Shares
	for _, r := range slices.Backward(w.leader.requests) {
		if r.time <= max(since, f.StartTime) {
			break
		}
		if isNew != (r.image == target) {
			continue
		}
		c.Requests++
		c.LatencyP90 = cmp.Or(w.images[r.image].latency, 10*time.Millisecond)
		switch {
		case w.images[r.image].hangs:
			counts[judge.OutcomeStalled]++
			counts[judge.OutcomeUnanswered]++
			stalled = w.Now.Sub(r.time)
		case r.failed:
			c.Errors++
			counts[judge.OutcomeError]++
		case r.refused:
			counts[judge.OutcomeClientError]++
		}
	}
	for n, count := range counts {
		s[n] = count / float64(max(c.Requests, 1))
	}
	return c, s, stalled
}

func (w *deployWorld) traffic() (t judge.Traffic) {
	warmFor := judge.WarmFor(w.View().Reader, w.Group("web"), w.Now)
	since := w.Now.Add(-autoscaling.RefreshWindow)
	t.New, t.NewShares, t.StalledFor = w.cohort(true, since)
	t.Old, t.OldShares, _ = w.cohort(false, since)
	t.Warm, _, _ = w.cohort(true, max(since, w.Now.Add(-warmFor)))
	t.HasOldShares = t.Old.Requests > 0
	return t
}

func (w *deployWorld) answer(i *autoscaling.Instance) autoscaling.BusyAnswer {
	if w.behaviourOf(i).isSilent {
		return autoscaling.BusyAnswer{State: autoscaling.BusyUnknown, Time: w.Now, AskTime: w.Now, Since: i.StateTime, Message: "exit status 2"}
	}
	return autoscaling.BusyAnswer{State: autoscaling.Idle, Time: w.Now, AskTime: w.Now, Since: i.StateTime}
}

func (w *deployWorld) sighting(i *autoscaling.Instance) judge.Sighting {
	if w.behaviourOf(i).isFrozen {
		return judge.Sighting{}
	}
	return judge.Sighting{Until: w.Now}
}

func (w *deployWorld) imageStatus(_ *autoscaling.Instance, v *autoscaling.ConfigurationVersion) upkeep.ImageStatus {
	if w.images[v.Template.Image].isMissing {
		return upkeep.ImageStatus{Refused: true, Problem: "no such image"}
	}
	return upkeep.ImageStatus{Present: true}
}

// outside returns what the leader knows besides the state.
func (w *deployWorld) outside() plan.Outside {
	o := plan.Outside{Images: w.imageStatus, Seen: w.observations()}
	if w.witness == busyCheck {
		o.Answers = w.answer
	}
	return o
}

func (w *deployWorld) observations() judge.Observations {
	seen := judge.Observations{LeaderSince: w.leader.since, SeesOnlyConnections: w.witness == tcpPool}
	seen.Sightings = map[autoscaling.InstanceID]judge.Sighting{}
	answers := map[autoscaling.InstanceID]judge.Answers{}
	for i := range w.View().Instances(w.Group("web").UID) {
		seen.Sightings[i.ID] = w.sighting(i)
		answers[i.ID] = judge.Answers{Last: w.answer(i), Fresh: w.answer(i)}
	}
	var series []outcome.Series
	for _, id := range slices.Sorted(maps.Keys(w.leader.series)) {
		series = append(series, w.leader.series[id])
	}
	if w.witness == builtIn || w.witness == haproxy {
		seen.CountsRequests = true
		seen.Probes = w.leader.probes
	}
	switch w.witness {
	case builtIn:
		seen.Requests = series
		if w.Group("web").Refresh != nil {
			seen.Traffic = w.traffic()
		}
	case haproxy, tcpPool:
		seen.Requests = series
	case busyCheck:
		seen.Tasks = series
		seen.Answers = answers
	case ruleCounters:
		seen.Counters = &w.leader.tasks
	case watchedGroup:
		seen.Responses = map[string]judge.ResponseHistory{"proxy": {Samples: w.leader.responses, ResumeTime: w.leader.since}}
	}
	return seen
}

// tick lets 2 s pass. Each launch and removal that can end does.
func (w *deployWorld) tick() {
	w.Advance(autoscaling.RefreshInterval)
	w.work()
	for range 20 {
		_, before := w.View().LogPosition()
		view := w.View()
		probed := w.probed
		w.pass()
		w.answerAll()
		if _, after := w.View().LogPosition(); after == before && probed == w.probed && view.LastEvent() == w.View().LastEvent() {
			return
		}
	}
}

func (w *deployWorld) pass() {
	group := w.Group("web").UID
	for _, portion := range upkeep.Portions(w.View().Reader, w.Platform, group, w.Now, nil) {
		w.Write(portion)
	}
	p := plan.Look(w.View().Reader, group, w.Now, w.outside())
	w.wake = p.Wake
	for _, i := range p.Ask.Probe {
		w.probe(i)
	}
	if w.tellsRecords {
		w.note()
	}
	for _, decision := range p.Decisions {
		w.Do(func(tx *fsm.Tx) error { return decision.Apply(tx, w.Ops) }) // an outdated one is refused
		w.note()
	}
}

func (w *deployWorld) probe(i *autoscaling.Instance) {
	w.probed++
	p := judge.Probe{Path: w.Group("web").Rollout.ProbePath, Result: autoscaling.ProbeResponds, StartTime: w.Now, EndTime: w.Now}
	switch b := w.behaviourOf(i); {
	case b.hangs:
		p.Result = autoscaling.ProbeUnclear
	case b.fails == 1, b.failsProbe, w.Now.Sub(i.StateTime) < b.loadsFor:
		p.Result = autoscaling.ProbeFails
		p.Last = "GET /: 500 Internal Server Error"
	}
	w.leader.probes[i.ID] = p
}

// answerAll lets each instance that launches or leaves take one step.
func (w *deployWorld) answerAll() {
	for i := range w.View().Instances(w.Group("web").UID) {
		if i.State == autoscaling.InService || i.State == autoscaling.Initial {
			continue
		}
		if i.Step == autoscaling.StepCreate && w.LaunchFails != nil && w.LaunchFails(i) != "" {
			w.Step()
			return
		}
		w.Write(func(tx *fsm.Tx) { controltest.Answer(tx, w.Ops, i) })
	}
}

// note writes down the refresh if its state or its message has changed.
func (w *deployWorld) note() {
	f := w.Group("web").Refresh
	if f == nil {
		return
	}
	line := fmt.Sprintf("%d %s: %s", f.ID, f.State, f.Message())
	if f.WatchWarning != "" {
		line += " (" + f.WatchWarning.String() + ")"
	}
	if f.IsOnTrial() {
		line += " [trial " + string(f.Trial) + "]"
	}
	if w.tellsRecords {
		record, _ := json.Marshal(f)
		line += fmt.Sprintf(" %s, next in %s", record, min(max(w.wake.Sub(w.Now), 0), autoscaling.RefreshInterval))
	}
	if line != w.last {
		w.last = line
		w.tell(line)
	}
}

func (w *deployWorld) tell(line string) {
	line = strings.ReplaceAll(line, "i-000000000000000", "i-")
	fmt.Fprintf(&w.text, "%8s  %-12s %s\n", w.Now.Sub(w.start), w.describeInstances(), strings.TrimRight(line, ": "))
}

func (w *deployWorld) describeInstances() string {
	counts := map[string]int{}
	for _, i := range w.inService() {
		counts[w.image(i)]++
	}
	var parts []string
	for _, image := range slices.Sorted(maps.Keys(counts)) {
		parts = append(parts, fmt.Sprintf("%d×%s", counts[image], image))
	}
	return strings.Join(parts, " ")
}

// wait lets the time pass.
func (w *deployWorld) wait(d time.Duration) {
	for end := w.Now.Add(d); w.Now < end; {
		w.tick()
	}
}

// skip lets a long time pass in one step.
func (w *deployWorld) skip(d time.Duration) {
	w.Advance(d)
	w.tick()
}

// do runs commands of a story.
func (w *deployWorld) do(script string) {
	w.t.Helper()
	w.tell("> " + script)
	if out := w.ExecAll(script); strings.Contains(out, "! ") {
		w.t.Fatalf("%s: %s", script, out)
	}
	w.note()
}

// release names a version with the image, after the leader has seen half a minute of work.
func (w *deployWorld) release(image string, b behaviour) {
	w.images[image] = b
	if w.Group("web").Refresh == nil {
		w.wait(30 * time.Second)
		w.start = w.Now
	}
	w.do("update-configuration web ports=80 image=" + image)
}

// finish lets the refresh end, and returns its state and message.
func (w *deployWorld) finish() string {
	for end := w.Now.Add(30 * time.Minute); w.Group("web").Refresh.Runs() && w.Now < end; {
		w.tick()
	}
	w.tick()
	w.note()
	return w.last
}
