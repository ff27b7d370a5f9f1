package simulate_test

import (
	"math"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/simulate"
)

// workOf returns tasks from pairs of an arrival and a duration, in seconds.
func workOf(pairs ...time.Duration) simulate.Work {
	w := simulate.Work{Slots: 1, LaunchTime: 2 * time.Second}
	for n := 0; n < len(pairs); n += 2 {
		w.Arrivals = append(w.Arrivals, simulate.Arrival{Time: start.Add(pairs[n] * time.Second), Duration: pairs[n+1] * time.Second})
	}
	return w
}

func workersOf(desired int32, rules ...*autoscaling.Rule) simulate.Candidate {
	c := candidateOf(rules...)
	c.Group.Min = 0
	c.Group.Desired = desired
	c.Template.StopTimeout = autoscaling.DefaultStopTimeout
	return c
}

func mustWork(t *testing.T, w simulate.Work, c simulate.Candidate) simulate.WorkResult {
	t.Helper()
	r, err := w.Run(c)
	if err != nil {
		t.Fatal(err)
	}
	return r
}

func TestABusyCheckCutsNothingAndCostsLessThanALongStopTimeout(t *testing.T) {
	w := workOf(0, 600, 0, 600, 10, 25, 10, 25, 10, 25)
	c := workersOf(0, loadRule(1))
	if r := mustWork(t, w, c); r.Cut != 2 {
		t.Errorf("with default settings: %+v", r)
	}
	patient := c
	patient.Template.StopTimeout = time.Hour
	c.Group.BusyCheck = &autoscaling.BusyCheck{MaxBusyTime: time.Hour}
	waited := mustWork(t, w, patient)
	asked := mustWork(t, w, c)
	// Two idle workers stay from the scale-in, at 105 s, until the long tasks end.
	saved := math.Round(3600 * (waited.InstanceHours - asked.InstanceHours))
	if waited.Cut+asked.Cut > 0 || saved != 2*(602-105) {
		t.Errorf("saved %g s:\n%+v\n%+v", saved, waited, asked)
	}
}

func TestMaxBusyTimeBoundsTheWaitAndThenTheStop(t *testing.T) {
	c := workersOf(1)
	c.Tasks = append(c.Tasks, taskAt(0, "", &autoscaling.Capacity{Desired: new(int32(0))}))
	c.Group.BusyCheck = &autoscaling.BusyCheck{MaxBusyTime: time.Minute}
	for seconds, want := range map[time.Duration]int{15 + 119: 0, 15 + 121: 1} {
		if r := mustWork(t, workOf(0, seconds), c); r.Cut != want {
			t.Errorf("a task of %d s: %+v", seconds, r)
		}
	}
}

func TestEachTaskLaunchesOneSingleUseInstance(t *testing.T) {
	w := workOf(0, 11, 0, 50, 0, 900)
	c := workersOf(0, loadRule(1))
	c.Group.SingleUse = true
	if r := mustWork(t, w, c); r.Launches != 3 || r.Cut != 0 || math.Round(3600*r.InstanceHours) != 961+3*2 {
		t.Errorf("%+v", r)
	}
	c.Group.MaxLaunchesPerHour = 2
	if r := mustWork(t, w, c); r.Launches != 3 || r.MaxWait != time.Hour+w.LaunchTime {
		t.Errorf("with two launches an hour: %+v", r)
	}
}

// Two slots that are half busy make a task wait for a third of the mean duration, by Erlang's C formula.
func TestWaitsAreThoseOfAnMM2Queue(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 1))
	draw := func() time.Duration { return time.Duration(random.ExpFloat64() * float64(time.Second)) }
	w := simulate.Work{Slots: 2}
	for at := start; len(w.Arrivals) < 100_000; at = at.Add(draw()) {
		w.Arrivals = append(w.Arrivals, simulate.Arrival{Time: at, Duration: draw()})
	}
	if r := mustWork(t, w, workersOf(1)); math.Abs(r.MeanWait.Seconds()-1.0/3) > 0.02 {
		t.Errorf("%+v", r)
	}
}

func TestTheLeadInOfWorkIsNotScored(t *testing.T) {
	w := workOf(0, 100, 0, 100, 3600, 900)
	w.Skip = time.Hour
	want := simulate.WorkResult{Name: "web", InstanceHours: 0.5, TaskHours: 0.25, MaxSize: 1}
	if r := mustWork(t, w, workersOf(1)); r != want {
		t.Errorf("%+v", r)
	}
}

func TestTasksWithoutAWorkerAreUnfinished(t *testing.T) {
	if r := mustWork(t, workOf(0, 1, 5, 1), workersOf(0)); r.Unfinished != 2 || r.MeanWait < day {
		t.Errorf("%+v", r)
	}
}
