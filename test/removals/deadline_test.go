package removals

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/core/control/controltest"
	"github.com/asctl/as/internal/core/upkeep"
	"github.com/asctl/as/internal/explain"
	"github.com/asctl/as/internal/fsm"
)

var deadlines = []cause{
	behindBalancer(cause{name: "deadline in 10m", begin: removeWithin(10 * time.Minute), launchesFirst: true}),
	behindBalancer(cause{name: "deadline in 1h", begin: removeWithin(time.Hour)}),
	behindBalancer(cause{name: "deadline with no surge", edits: []edit{withoutSurge}, begin: removeWithin(10 * time.Minute)}),
	behindBalancer(cause{name: "deadline with no successor", prepare: suspend(autoscaling.ProcessLaunch), begin: removeWithin(10 * time.Minute)}),
	behindBalancer(cause{name: "deadline with a hook of 1h", prepare: addHook, begin: removeWithin(10 * time.Minute)}),
	behindBalancer(cause{name: "deadline in an exclusive group", edits: []edit{exclusive}, begin: removeWithin(10 * time.Minute)}),
	{name: "deadline of a worker", begin: removeWithin(10 * time.Minute)},
	onRentedHost(cause{name: "deadline of the rented host", begin: removeHostWithin(10 * time.Minute)}),
}

func behindBalancer(c cause) cause {
	c.template = func(t *autoscaling.Template) { t.Ports = []int32{80} }
	c.edits = append(c.edits, func(g *autoscaling.GroupSpec) {
		g.Balancers = []autoscaling.BalancerRef{{Provider: "edge", Pool: "web", Weight: 1}}
	})
	return c
}

func exclusive(g *autoscaling.GroupSpec) {
	withoutSurge(g)
	g.Exclusive = true
	g.Max = 1
}

func sized(n int32) edit {
	return func(g *autoscaling.GroupSpec) {
		g.Desired = n
		g.Max = n
	}
}

func suspend(p autoscaling.Process) func(*world) {
	return func(w *world) {
		w.MustDo(call(w.Ops.SuspendProcesses, control.ProcessesRequest{Name: web, Processes: []autoscaling.Process{p}}))
	}
}

func addHook(w *world) {
	hook := autoscaling.LifecycleHook{
		Transition: autoscaling.TransitionTerminating, HeartbeatTimeout: time.Hour, DefaultResult: autoscaling.ResultContinue,
	}
	req := control.CreateChildRequest[autoscaling.LifecycleHook]{Parent: web, NewMeta: control.NewMeta{ID: "bye"}, Record: hook}
	w.MustDo(call(w.Ops.CreateLifecycleHook, req))
}

func removeWithin(d time.Duration) func(*world) {
	return remove(" within "+clock(d), control.RemoveInstancesRequest{Within: &d})
}

func removeHostWithin(d time.Duration) func(*world) {
	return func(w *world) {
		req := control.RemoveInstancesRequest{Group: groupName("hosts"), Instances: []string{w.held.Host}, Within: &d}
		w.act("a user removes its host within "+clock(d), call(w.Ops.RemoveInstances, req))
	}
}

// serving returns a world whose group web serves behind a balancer.
func serving(t *testing.T, c cause) *world {
	t.Helper()
	w := &world{World: controltest.New()}
	if err := w.setUp(behindBalancer(c), hold{}); err != nil {
		t.Fatal(err)
	}
	return w
}

func within(d time.Duration, instances ...*autoscaling.Instance) control.RemoveInstancesRequest {
	req := control.RemoveInstancesRequest{Group: web, Within: &d}
	for _, i := range instances {
		req.Instances = append(req.Instances, string(i.ID))
	}
	return req
}

func bySelf(req control.RemoveInstancesRequest) control.RemoveInstancesRequest {
	req.BySelf = true
	return req
}

// request makes a request that has to be accepted, and returns its activity.
func (w *world) request(t *testing.T, req control.RemoveInstancesRequest) (id autoscaling.ActivityID) {
	t.Helper()
	w.MustDo(func(tx *fsm.Tx) error {
		a, err := w.Ops.RemoveInstances(tx, req)
		if err != nil || a.Status == autoscaling.ActivityRejected {
			t.Fatalf("the request is refused: %v, %+v", err, a)
		}
		id = a.ID
		return nil
	})
	w.settle()
	return id
}

// secondsUntil lets time pass until the condition holds, and returns how long that took.
func (w *world) secondsUntil(t *testing.T, holds func() bool) int {
	t.Helper()
	for n := range 3600 {
		if w.settle(); holds() {
			return n
		}
		w.Advance(time.Second)
	}
	t.Fatal("the condition does not hold within an hour")
	return 0
}

func (w *world) hasLeft() bool { return !w.stays() }

func TestWithoutASuccessorTheDrainStartsInTime(t *testing.T) {
	for _, c := range []struct {
		name   string
		size   int32
		within time.Duration
		want   int
	}{
		{"the drain and the stop get their timeouts", 2, 10 * time.Minute, 535},
		{"the successor gets half of the time", 2, 2 * time.Minute, 60},
		{"open requests go first if a peer serves", 2, 40 * time.Second, 5},
		{"the only instance keeps its half", 1, 40 * time.Second, 20},
	} {
		w := serving(t, cause{edits: []edit{sized(c.size)}, prepare: suspend(autoscaling.ProcessLaunch)})
		id := w.request(t, within(c.within, w.held))
		if got := w.secondsUntil(t, w.hasLeft); got != c.want {
			t.Errorf("%s: it is drained after %d s, want %d", c.name, got, c.want)
		}
		if a := w.View().Activity(id); !strings.Contains(a.Notes[len(a.Notes)-1].String(), "before a successor served") {
			t.Errorf("%s: the notes are %v", c.name, a.Notes)
		}
	}
}

func TestAFullGroupLaunchesAllSuccessorsTogetherAndEachOnce(t *testing.T) {
	w := serving(t, cause{edits: []edit{sized(4), withoutSurge}})
	old := w.instances("web")
	for _, i := range old {
		w.request(t, bySelf(within(10*time.Minute, i)))
		w.request(t, bySelf(within(10*time.Minute, i)))
	}
	if n := len(w.instances("web")); n != 8 || len(w.Group("web").Backoffs) > 0 {
		t.Fatalf("%d instances, backoffs %v", n, w.Group("web").Backoffs)
	}
	took := w.secondsUntil(t, func() bool {
		counts := w.View().Counts(w.held.Group)
		if counts.Serving < 4 {
			t.Fatalf("only %d serve", counts.Serving)
		}
		return counts.WithDeadline == 0
	})
	if n := len(w.instances("web")); n != 4 || took != int(launchTime.Seconds()) {
		t.Errorf("%d instances after %d s", n, took)
	}
	for a := range w.View().RunningActivities(w.held.Group) {
		t.Errorf("activity %d still runs", a.ID)
	}
}

func TestARepeatedRequestOnlyBringsTheDeadlineForward(t *testing.T) {
	w := serving(t, cause{prepare: suspend(autoscaling.ProcessLaunch)})
	end := w.Now.Add(10 * time.Minute)
	first := w.request(t, within(time.Hour, w.held))
	for _, d := range []time.Duration{10 * time.Minute, 20 * time.Minute} {
		if id := w.request(t, within(d, w.held)); id != first || w.instance().RemovalDeadline().Time != end {
			t.Errorf("within %s: activity %d, %+v", d, id, w.instance().RemovalDeadline())
		}
	}
}

func TestADeadlineEndsTheHookOfAnEarlierRemovalDespiteAnOutage(t *testing.T) {
	w := serving(t, cause{edits: []edit{withoutSurge}, prepare: addHook})
	w.request(t, control.RemoveInstancesRequest{Group: web, Instances: []string{string(w.held.ID)}})
	id := w.request(t, within(5*time.Minute, w.held))
	for _, postpone := range slices.Collect(upkeep.PostponeWaits(w.View().Reader, time.Minute)) {
		w.Write(postpone)
	}
	if took := w.secondsUntil(t, func() bool { return w.instance().State.Final() }); took != 300 {
		t.Errorf("it is gone after %d s", took)
	}
	if a := w.View().Activity(id); a.Status != autoscaling.ActivitySuccessful || len(w.instances("web")) != 1 {
		t.Errorf("the activity is %s, with %d instances", a.Status, len(w.instances("web")))
	}
}

func TestAHookCannotRollBackADeadline(t *testing.T) {
	w := serving(t, cause{prepare: addHook})
	w.request(t, within(10*time.Minute, w.held))
	w.secondsUntil(t, w.hasLeft)
	w.MustDo(call(w.Ops.CompleteLifecycleAction, control.CompleteLifecycleActionRequest{
		Group: web, Instance: string(w.held.ID), Hook: "bye", Result: autoscaling.ResultRollback,
	}))
	if w.stays() {
		t.Errorf("it is %s", w.instance().State)
	}
}

func TestADeadlineShortensTheTimeOfAWorkerThatIsFinishing(t *testing.T) {
	w := serving(t, cause{edits: []edit{withoutSurge, checkBusy}})
	w.isBusy = true
	w.request(t, control.RemoveInstancesRequest{Group: web, Instances: []string{string(w.held.ID)}})
	w.request(t, within(10*time.Second, w.held))
	if at := w.instance().Finish().KillTime(); at != w.Now.Add(10*time.Second) {
		t.Errorf("its kill time is %s", at)
	}
	if took := w.secondsUntil(t, func() bool { return w.instance().State.Final() }); took != 10 {
		t.Errorf("it is gone after %d s", took)
	}
}

func TestAWorkerWithoutABusyCheckHasUntilTheDeadlineForItsTask(t *testing.T) {
	for _, c := range []cause{{edits: []edit{useOnce}}, {prepare: protectTask}} {
		w := &world{World: controltest.New(), isBusy: true}
		if err := w.setUp(c, hold{}); err != nil {
			t.Fatal(err)
		}
		w.request(t, within(5*time.Minute, w.held))
		if f := w.instance().Finish(); f == nil || f.SignalTime != w.Now {
			t.Fatalf("it has no signal yet: %+v", f)
		}
		if took := w.secondsUntil(t, func() bool { return w.instance().State.Final() }); took != 300 {
			t.Errorf("it is gone after %d s", took)
		}
	}
}

func TestALongStopTimeoutEndsAtTheDeadline(t *testing.T) {
	w := &world{World: controltest.New()}
	if err := w.setUp(cause{template: func(t *autoscaling.Template) { t.StopTimeout = time.Hour }}, hold{}); err != nil {
		t.Fatal(err)
	}
	w.request(t, within(2*time.Minute, w.held))
	if got := w.instance().StopTimeout; got != 2*time.Minute {
		t.Errorf("its stop timeout is %s", got)
	}
}

func TestAMachineThatEndsEarlyIsReplacedOnce(t *testing.T) {
	w := serving(t, cause{})
	id := w.request(t, within(10*time.Minute, w.held))
	w.exit(w.instance())
	w.wait(20 * time.Minute)
	final := slices.Collect(w.View().FinalInstances(w.held.Group))
	if a := w.View().Activity(id); a.Status != autoscaling.ActivitySuccessful || len(final) != 1 || len(w.instances("web")) != 1 {
		t.Errorf("the activity is %s; %d instances have ended, and %d are left", a.Status, len(final), len(w.instances("web")))
	}
}

func TestWithADecrementNoSuccessorIsAwaited(t *testing.T) {
	w := serving(t, cause{edits: []edit{sized(2)}})
	req := within(10*time.Minute, w.held)
	req.Decrement = true
	w.request(t, req)
	if w.stays() || len(w.instances("web")) != 1 || w.Group("web").Desired != 1 {
		t.Errorf("it is %s; %d instances, %d desired", w.instance().State, len(w.instances("web")), w.Group("web").Desired)
	}
}

func TestInstancesThatRemoveThemselvesInARowBackOff(t *testing.T) {
	w := serving(t, cause{})
	pause := func() int {
		w.request(t, bySelf(within(time.Hour, w.held)))
		w.holdNewest("web")
		took := w.secondsUntil(t, func() bool { return w.instance().State != autoscaling.Initial })
		w.secondsUntil(t, func() bool { return w.instance().State == autoscaling.InService })
		return took
	}
	for n, most := range []int{0, 5, 10, 20, 40, 80} {
		if got := pause(); got > most || got < most*4/5 {
			t.Errorf("request %d: the successor waits %d s, want nearly %d", n+1, got, most)
		}
	}
	w.wait(10 * time.Minute)
	if got := pause(); got != 0 {
		t.Errorf("the successor of a useful instance waits %d s", got)
	}
}

func TestAnInstanceThatRemovesItselfBeforeItServesIsAFailedLaunch(t *testing.T) {
	w := serving(t, cause{})
	w.request(t, within(time.Hour, w.held))
	w.holdNewest("web")
	id := w.request(t, bySelf(within(time.Hour, w.held)))
	if g := w.Group("web"); g.LaunchFailures != 1 || len(g.Backoffs) != 1 {
		t.Errorf("%d failures, backoffs %v", g.LaunchFailures, g.Backoffs)
	}
	w.wait(10 * time.Minute)
	if a := w.View().Activity(id); a.Status == autoscaling.ActivityInProgress || len(w.instances("web")) != 1 {
		t.Errorf("the activity is %s, with %d instances", a.Status, len(w.instances("web")))
	}
}

func TestBadRequestsForADeadlineChangeNothing(t *testing.T) {
	attach := func(w *world) {
		w.Write(func(tx *fsm.Tx) {
			tx.ChangeInstance(w.held.Group, w.held.ID, func(i *autoscaling.Instance) bool {
				i.ChangeSpec(func(s *autoscaling.InstanceSpec) { s.Origin = autoscaling.OriginAttached })
				i.Adopted = true
				return true
			})
		})
	}
	for _, c := range []struct {
		prepare func(*world)
		edit    func(*control.RemoveInstancesRequest)
		want    string
	}{
		{nil, func(r *control.RemoveInstancesRequest) { *r.Within = 0 }, "must be between 1s and 48h"},
		{nil, func(r *control.RemoveInstancesRequest) { *r.Within = 49 * time.Hour }, "must be between 1s and 48h"},
		{nil, func(r *control.RemoveInstancesRequest) { r.Force = true }, "cannot be combined with within"},
		{nil, func(r *control.RemoveInstancesRequest) { r.Within = nil }, "only with within"},
		{nil, func(r *control.RemoveInstancesRequest) { r.Decrement = true }, "cannot lower the desired capacity"},
		{attach, func(*control.RemoveInstancesRequest) {}, "was attached"},
		{suspend(autoscaling.ProcessTerminate), func(*control.RemoveInstancesRequest) {}, "TERMINATE"},
	} {
		w := serving(t, cause{prepare: c.prepare})
		req := bySelf(within(time.Minute, w.held))
		c.edit(&req)
		err := w.Do(call(w.Ops.RemoveInstances, req))
		if err == nil || !strings.Contains(err.Error(), c.want) || w.instance().RemovalDeadline() != nil {
			t.Errorf("got %v, want %q", err, c.want)
		}
	}
}

func TestARentedHostCannotRemoveItself(t *testing.T) {
	w := &world{World: controltest.New()}
	if err := w.setUp(onRentedHost(cause{holdsHost: true}), hold{}); err != nil {
		t.Fatal(err)
	}
	req := bySelf(within(time.Minute, w.held))
	req.Group = groupName("hosts")
	if err := w.Do(call(w.Ops.RemoveInstances, req)); err == nil || !strings.Contains(err.Error(), "is a rented host") {
		t.Errorf("got %v", err)
	}
}

func TestARentedHostIsDeletedAtItsDeadlineAlthoughItIsNotEmpty(t *testing.T) {
	w := &world{World: controltest.New()}
	if err := w.setUp(onRentedHost(cause{}), hold{}); err != nil {
		t.Fatal(err)
	}
	addHook(w)
	removeHostWithin(2 * time.Minute)(w)
	hosts := w.Group("hosts").UID
	isDeleted := func() bool { return w.View().Instance(hosts, autoscaling.InstanceID(w.held.Host)).State.Final() }
	if took := w.secondsUntil(t, w.hasLeft); took != 85 {
		t.Errorf("the drain is forced after %d s", took)
	}
	if took := w.secondsUntil(t, isDeleted); took != 35 {
		t.Errorf("the machine is deleted %d s later", took)
	}
}

func TestAProtectedInstanceIsReplacedBeforeItsRentedHostEnds(t *testing.T) {
	for name, protect := range map[string]func(*world){"by a user": protectForAnHour, "for a task": protectTask} {
		t.Run(name, func(t *testing.T) {
			w := &world{World: controltest.New()}
			if err := w.setUp(onRentedHost(cause{}), hold{}); err != nil {
				t.Fatal(err)
			}
			protect(w)
			removeHostWithin(10 * time.Minute)(w)
			for w.stays() {
				w.wait(time.Minute)
			}
			if n := w.View().Counts(w.held.Group).Serving; n != 1 {
				t.Errorf("%d instances serve when the protected one leaves", n)
			}
		})
	}
}

func TestExplanationsNameTheDeadlineAndWhatIsAwaited(t *testing.T) {
	w := serving(t, cause{})
	w.request(t, within(10*time.Minute, w.held))
	r := w.View().Reader
	for _, e := range []explain.Explanation{explain.Instance(r, w.instance(), w.Now), explain.Group(r, w.Group("web"), w.Now)} {
		for _, want := range []string{"must be gone by", "serves until its successor does"} {
			if !slices.ContainsFunc(e.Statements, func(s explain.Statement) bool { return strings.Contains(s.Text, want) }) {
				t.Errorf("%s does not say %q: %v", e.Resource, want, e.Statements)
			}
		}
	}
}
