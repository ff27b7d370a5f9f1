package scheduler

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/upkeep"
	"github.com/asctl/as/internal/explain"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/compute/sim/simtest"
	"github.com/asctl/as/internal/sys/bubble"
	"github.com/asctl/as/test/tier"
)

// outdated is a group of two whose instances were all replaced since its state was saved.
type outdated struct {
	*fixture
	sim     *simtest.Cloud
	g       autoscaling.UID
	saved   fsm.View
	running []string
}

func newOutdated(t *testing.T, desired int) *outdated {
	cloud := newCloud(t)
	o := &outdated{fixture: newFixture(t, options{cloud: cloud}), sim: cloud}
	o.configure()
	o.lead()
	o.g = o.group("web", 2, withPoolAndList)
	o.settle(2)
	o.saved = o.View()
	o.setDesired("web", 0)
	o.settle(0)
	o.setDesired("web", int32(desired))
	o.settle(desired)
	o.running = o.pool()
	o.resign()
	return o
}

func (o *outdated) settle(n int) {
	o.t.Helper()
	o.eventually(10*time.Minute, "the group is settled", func() bool {
		return o.inState(o.g, autoscaling.InService) == n && len(o.instances(o.g)) == n && o.idle(o.g) && len(o.pool()) == n
	})
}

func (o *outdated) pool() []string { return slices.Sorted(slices.Values(o.balancer.members("web"))) }

// adopt confirms the held state and leads. It returns the comparison of the only group.
func (o *outdated) adopt() upkeep.Comparison {
	o.t.Helper()
	listed := o.scheduler.ListHeld(o.t.Context(), o.View())
	compared := listed.Compare(o.View().Reader)
	if len(compared) != 1 || len(listed.Problems) > 0 {
		o.t.Fatalf("compared %+v, with the problems %q", compared, listed.Problems)
	}
	o.replace(upkeep.ConfirmRestore(true, listed))
	o.balancer.set(func() { o.balancer.history = nil })
	o.lead()
	return compared[0]
}

// loseAllData continues on an empty cluster with the same providers.
func (o *outdated) loseAllData(t *testing.T) {
	time.Sleep(time.Minute)
	next := newFixture(t, options{cloud: o.cloud})
	next.ids = o.ids
	next.ops.Ownership = o.ops.Ownership
	next.scheduler.Operations = next.ops
	next.must(func(tx *fsm.Tx) error {
		tx.PutCluster(&autoscaling.Cluster{ID: "new", Name: "new", Incarnation: autoscaling.NextIncarnation(tx.Now(), "new")})
		return nil
	})
	o.fixture = next
}

func TestUnknownMachinesServeUntilTheirReplacementsDo(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		o := newOutdated(t, 2)
		defer func() { o.resign() }()
		o.replace(upkeep.Restore(o.saved))
		o.lists.fail(providers.Errorf(providers.Unavailable, "the database is down")) // no replacement enters service
		if c := o.adopt(); c.Found != 0 || len(c.Gone) != 2 || len(c.Unknown) != 2 {
			t.Errorf("compared %+v", c)
		}
		time.Sleep(time.Minute)
		o.lead()
		time.Sleep(time.Minute)
		for _, written := range o.balancer.writes() {
			if slices.Sort(written); !slices.Equal(written, o.running) {
				t.Fatalf("the pool got %v while only %v could serve", written, o.running)
			}
		}

		kill(t, o.sim, autoscaling.InstanceID(o.running[0]))
		o.eventually(time.Minute, "the machine that ended leaves the pool", func() bool { return slices.Equal(o.pool(), o.running[1:]) })
		o.lists.fail(nil)
		o.eventually(5*time.Minute, "the replacements serve", func() bool { return o.inState(o.g, autoscaling.InService) == 2 })
		if !slices.Contains(o.pool(), o.running[1]) || !slices.Contains(o.lists.members("db"), o.running[1]) {
			t.Errorf("%s was not drained: the pool has %v, the list %v", o.running[1], o.pool(), o.lists.members("db"))
		}
		o.settle(2)
		o.eventually(time.Minute, "it leaves the list", func() bool { return len(o.lists.members("db")) == 2 })
		if g := o.View().Group(o.g); g.StandIns != nil || len(o.unrecorded()) != 2 {
			t.Errorf("stand-ins %v; doctor lists %q", g.StandIns, o.unrecorded())
		}
	})
}

func TestAMachineThatWasLaunchingInTheBackupStaysInThePool(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		o := newOutdated(t, 0)
		defer func() { o.resign() }()
		o.setDesired("web", 2)
		saved := o.View()
		o.lead()
		o.settle(2)
		running := o.pool()
		o.replace(upkeep.Restore(saved))
		o.adopt()
		o.settle(2)
		for _, written := range o.balancer.writes() {
			if slices.Sort(written); !slices.Equal(written, running) {
				t.Fatalf("the pool got %v, want %v", written, running)
			}
		}
		if g := o.View().Group(o.g); g.StandIns != nil || machines(t, o.fixture) != 2 {
			t.Errorf("stand-ins %v, %d machines", g.StandIns, machines(t, o.fixture))
		}
	})
}

func TestATakeOverRecordsWhatRunsAndLaunchesNothing(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		o := newOutdated(t, 3)
		defer func() { o.resign() }()
		o.loseAllData(t)
		o.replace(upkeep.Restore(o.saved))
		if err := upkeep.CheckConfirmation(o.View().Hold(), true); err == nil || !strings.Contains(err.Error(), "--take-over") {
			t.Errorf("adoption without a take-over: %v", err)
		}
		o.replace(upkeep.TakeOver(o.saved, nil))
		if was, c := o.saved.Cluster(), o.View().Cluster(); c.ID != was.ID || c.Name != was.Name || !c.Incarnation.Replaces(was.Incarnation) {
			t.Errorf("the cluster is %+v, and was %+v", c, was)
		}
		listed := o.scheduler.ListHeld(t.Context(), o.View())
		found := explain.HeldFindings(o.View().Reader, "", listed.Compare(o.View().Reader))
		if len(found) != 1 || !strings.Contains(found[0].Problem, "0 found, 2 gone, 0 unchecked; machines that the state does not know: 3") {
			t.Errorf("doctor says %+v", found)
		}
		o.adopt()
		time.Sleep(time.Hour)
		o.settle(3)
		for _, written := range o.balancer.writes() {
			if slices.Sort(written); !slices.Equal(written, o.running) {
				t.Fatalf("the pool got %v, want %v", written, o.running)
			}
		}
		if n := machines(t, o.fixture); n != 3 || len(o.unrecorded()) > 0 || len(o.lists.members("db")) != 3 {
			t.Errorf("%d machines; doctor lists %q; the list has %v", n, o.unrecorded(), o.lists.members("db"))
		}
		if _, _, err := upkeep.TakeOver(o.saved, nil)(o.View(), o.Now(), &o.ids); err == nil {
			t.Error("a cluster with groups has taken over")
		}

		o.setDesired("web", 0)
		o.settle(0)
		if n := machines(t, o.fixture); n != 0 {
			t.Errorf("%d machines outlive their instances", n)
		}
	})
}

func TestATakeOverFollowsTheWarmPoolAsItIsNow(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		cloud := newCloud(t)
		o := &outdated{fixture: newFixture(t, options{cloud: cloud}), sim: cloud}
		defer func() { o.resign() }()
		o.configure()
		o.lead()
		o.g = o.group("web", 0, func(s *autoscaling.GroupSpec) {
			withPoolAndList(s)
			s.WarmPool = &autoscaling.WarmPoolSpec{Size: 1, Mode: autoscaling.ParkPaused}
		})
		warm := func() bool { return o.inState(o.g, autoscaling.Warmed) == 1 }
		o.eventually(time.Hour, "an instance is warm", warm)
		o.saved = o.View()
		o.setDesired("web", 1)
		o.eventually(time.Hour, "it serves", func() bool { return o.inState(o.g, autoscaling.InService) == 1 && warm() })
		o.running = o.pool()
		o.resign()
		o.loseAllData(t)
		o.replace(upkeep.TakeOver(o.saved, nil))
		o.adopt()
		time.Sleep(time.Hour)
		for _, written := range o.balancer.writes() {
			if !slices.Equal(written, o.running) {
				t.Fatalf("the pool got %v, want %v", written, o.running)
			}
		}
		if o.inState(o.g, autoscaling.InService) != 1 || !slices.Equal(o.pool(), o.running) {
			t.Errorf("the pool has %v, want %v:\n%s", o.pool(), o.running, o.dump())
		}
	})
}

func TestAClusterWithMachinesOfItsOwnTakesNoOtherOver(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		o := newOutdated(t, 2)
		o.loseAllData(t)
		o.configure()
		o.group("own", 1, nil)
		for range 2 { // also after a restore has replaced the group
			if _, _, err := upkeep.TakeOver(o.saved, nil)(o.View(), o.Now(), &o.ids); err == nil {
				t.Error("it has")
			}
			o.replace(upkeep.Restore(o.saved))
		}
	})
}

func TestATakeOverAdoptsMachinesThatWereParkedAfterTheBackup(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		cloud := newCloud(t)
		o := &outdated{fixture: newFixture(t, options{cloud: cloud}), sim: cloud}
		defer func() { o.resign() }()
		o.configure()
		o.lead()
		o.g = o.group("web", 0, warmPool(2, false))
		o.waitForPool(o.g, 0, 2)
		o.saved = o.View()
		o.setDesired("web", 2)
		o.waitForPool(o.g, 2, 2)
		o.resign()
		o.loseAllData(t)
		o.replace(upkeep.TakeOver(o.saved, nil))
		c := o.adopt()
		time.Sleep(5 * time.Minute)
		o.waitForPool(o.g, 2, 2)
		if n := machines(t, o.fixture); n != 4 || len(c.Unknown) != 2 || len(o.unrecorded()) > 0 {
			t.Fatalf("%d machines, %d unknown; doctor lists %q", n, len(c.Unknown), o.unrecorded())
		}
		o.setDesired("web", 4)
		o.waitForPool(o.g, 4, 2)
		for _, m := range c.Unknown {
			if i := o.View().Instance(o.g, m.Instance); i == nil || i.State != autoscaling.InService {
				t.Errorf("%s was not resumed:\n%s", m.Instance, o.dump())
			}
		}
	})
}
