package scaling

import (
	"math"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
)

// badMinute has four instances at 40 requests/s, and a fifth of the requests slow.
func badMinute() evidence {
	return evidence{
		now: midnight, allowance: 0.05, all: Tally{1000, 200, 0}, worst: Tally{250, 50, 0}, instances: 4,
		offered: 40, completed: 30, fleet: &Fleet{Desired: 4, Max: 100},
	}
}

func TestTheLearnerNamesEachCase(t *testing.T) {
	calm := autoscaling.Belief{Capacity: 50, HadEpisode: true}
	waiting, asking := calm, calm
	waiting.WaitUntil, asking.Episode = midnight.Add(time.Minute), autoscaling.Episode{Before: 60, HasWitness: true}
	deployed, swamped := asking, asking
	swamped.Episode.IsSwamped = true
	deployed.DeployTime = midnight.Add(-time.Minute)
	fast, slow, failing := Tally{200, 0, 0}, Tally{200, 100, 0}, Tally{1000, 900, 300}
	for name, c := range map[string]struct {
		from     autoscaling.Belief
		change   func(*evidence)
		want     autoscaling.LatencyCase
		capacity float64
	}{
		"good":           {calm, func(e *evidence) { e.all.Slow = 50 }, "MET", 51},
		"good and idle":  {calm, func(e *evidence) { e.all.Slow, e.offered = 0, 5 }, "MET", 50},
		"good in a wait": {waiting, func(e *evidence) { e.all.Slow = 0 }, "MET", 50},
		"chance":         {calm, func(e *evidence) { e.all.Slow = 56 }, "CHANCE", 50},
		"surge":          {calm, func(e *evidence) { e.offered = 80 }, "SURGE", 50},
		"surge at max":   {calm, func(e *evidence) { e.offered, e.fleet.Max = 80, 4 }, "LIMIT_FOUND", 50},
		"one instance":   {calm, func(e *evidence) { e.worst.Slow = 190 }, "ONE_SLOW_INSTANCE", 50},
		"limit":          {calm, func(*evidence) {}, "LIMIT_FOUND", 36},
		"bad in a wait":  {waiting, func(*evidence) {}, "ASKS_WITNESS", 50},
		"low load":       {calm, func(e *evidence) { e.offered = 30 }, "ASKS_WITNESS", 50},
		"observing":      {calm, func(e *evidence) { e.offered, e.observes = 30, true }, "LIMIT_FOUND", 27},
		"refresh":        {calm, func(e *evidence) { e.offered, e.fleet.Refreshing = 30, true }, "LAUNCHING", 50},
		"launch":         {asking, func(e *evidence) { e.fleet.Launching = true }, "LAUNCHING", 50},
		"silent witness": {asking, func(*evidence) {}, "ASKS_WITNESS", 50},
		"lucky witness":  {asking, func(e *evidence) { e.witness = Tally{22, 0, 0} }, "ASKS_WITNESS", 50},
		"queue":          {asking, func(e *evidence) { e.witness = fast }, "QUEUE", 27},
		"swamped launch": {swamped, func(e *evidence) { e.witness, e.fleet.Launching = fast, true }, "QUEUE", 27},
		"no arrivals":    {asking, func(e *evidence) { e.witness, e.offered = fast, 0 }, "QUEUE", leastCapacity},
		"close witness":  {asking, func(e *evidence) { e.witness, e.all = Tally{200, 9, 0}, failing }, "QUEUE", 27},
		"backlog":        {asking, func(e *evidence) { e.witness, e.isSettling = fast, true }, "LAUNCHING", 50},
		"dependency":     {asking, func(e *evidence) { e.witness, e.all = slow, failing }, "NOT_FROM_LOAD", 60},
		"dearer deploy":  {deployed, func(e *evidence) { e.witness, e.all = slow, failing }, "DEARER_DEPLOY", 27},
		"broken deploy":  {deployed, func(e *evidence) { e.witness, e.all = failing, failing }, "NOT_FROM_LOAD", 60},
	} {
		e := badMinute()
		c.change(&e)
		if b := learn(c.from, e); b.Case != c.want || math.Abs(b.Capacity-c.capacity) > 1e-9 {
			t.Errorf("%s: %s with %v, want %s with %v", name, b.Case, b.Capacity, c.want, c.capacity)
		}
	}
}

func TestAWitnessThatWasFastDoesNotHideASlowDependency(t *testing.T) {
	for _, previous := range []autoscaling.LatencyCase{autoscaling.CaseMet, autoscaling.CaseQueue} {
		episode := autoscaling.Episode{Before: 50, HasWitness: true, WitnessRequests: 1000}
		e := badMinute()
		e.all, e.witness = Tally{1000, 1000, 900}, Tally{30, 30, 0}
		b := learn(learn(autoscaling.Belief{Capacity: 50, Case: previous, Episode: episode}, e), e)
		if b.Capacity != 50 || !b.Episode.NotFromLoad || !b.Episode.IsSwamped {
			t.Errorf("after %s: %+v", previous, b)
		}
	}
}

// The dependency becomes slow within a minute, so the witness has fast requests from that minute and from earlier ones.
func TestADependencyThatSlowsDuringAnEpisodeKeepsTheTarget(t *testing.T) {
	for name, minute := range map[string]struct{ all, witness Tally }{
		"slow":    {Tally{1000, 800, 0}, Tally{100, 30, 0}},
		"swamped": {Tally{1000, 800, 700}, Tally{100, 30, 0}},
		"hanging": {Tally{1000, 800, 800}, Tally{75, 4, 4}},
	} {
		for _, previous := range []autoscaling.LatencyCase{"SURGE", "CHANCE", "LAUNCHING", "ONE_SLOW_INSTANCE", "QUEUE"} {
			episode := autoscaling.Episode{Before: 50, HasWitness: true, WitnessRequests: 1000}
			e := badMinute()
			e.all, e.witness = minute.all, minute.witness
			b := learn(autoscaling.Belief{Capacity: 50, Case: previous, Episode: episode}, e)
			e.witness.Requests = e.witness.Slow
			if b = learn(learn(b, e), e); b.Capacity != 50 || !b.Episode.NotFromLoad {
				t.Errorf("%s after %s: %s with %v", name, previous, b.Case, b.Capacity)
			}
		}
	}
}

func TestAWitnessIsStillHeardAtMaxSize(t *testing.T) {
	e := badMinute()
	e.fleet.Max, e.witness = e.fleet.Desired, Tally{30, 30, 0}
	episode := autoscaling.Episode{Before: 50, HasWitness: true}
	b := learn(autoscaling.Belief{Capacity: 50, Case: autoscaling.CaseQueue, Episode: episode}, e)
	if b.Capacity != 50 || !b.Episode.NotFromLoad {
		t.Errorf("%s with %v", b.Case, b.Capacity)
	}
}

func TestTheWaitDoublesAtTheSameLimit(t *testing.T) {
	var b autoscaling.Belief
	for _, hours := range []float64{0.5, 1, 2, 4, 8, 8} {
		b.Capacity, b.WaitUntil, b.Episode = 50, 0, autoscaling.Episode{}
		if b = learn(b, badMinute()); b.WaitUntil.Sub(midnight).Hours() != hours {
			t.Fatalf("waits %v, want %v h", b.Wait, hours)
		}
	}
}
