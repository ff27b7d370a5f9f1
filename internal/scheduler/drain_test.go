package scheduler

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess/admission"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/explain"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/sys/bubble"
	"github.com/asctl/as/test/tier"
)

func (f *fixture) drain(host string, change func(*control.DrainHostRequest)) {
	f.t.Helper()
	req := control.DrainHostRequest{HostRequest: control.HostRequest{Name: control.HostName{Provider: "sim", ID: host}}, Reason: "new disk"}
	if change != nil {
		change(&req)
	}
	f.must(func(tx *fsm.Tx) error { _, err := f.ops.DrainHost(tx, req); return err })
}

// twoHosts has a group of four, two on each host, and has waited until replacements are allowed.
func twoHosts(t *testing.T, instances int64) (f *fixture, g autoscaling.UID) {
	f = hosted(t, simHosts{"h1": {Zone: "default", Instances: instances}, "h2": {Zone: "default", Instances: instances}})
	f.lead()
	g = f.group("web", 4, nil)
	f.eventually(20*time.Second, "four in service", func() bool { return f.inState(g, autoscaling.InService) == 4 })
	if got := f.onHosts(); got != "map[h1:2 h2:2]" {
		t.Fatalf("four are on %s", got)
	}
	time.Sleep(f.scheduler.Limits.TakeoverGrace)
	return f, g
}

func TestDrainMovesInstancesAndNeverLowersCapacity(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		f, g := twoHosts(t, 9)
		defer func() { f.resign() }()
		f.drain("h1", nil)
		f.eventually(5*time.Minute, "h1 is empty", func() bool {
			if serving := f.inState(g, autoscaling.InService); serving < 4 {
				t.Fatalf("only %d are in service", serving)
			}
			taken, _ := f.View().HostUse("", "sim", "h1")
			return taken.Instances == 0
		})
		if got := f.onHosts(); got != "map[h2:4]" {
			t.Errorf("they are on %s", got)
		}
		f.setDesired("web", 6)
		f.eventually(20*time.Second, "six in service", func() bool { return f.inState(g, autoscaling.InService) == 6 })
		if got := f.onHosts(); got != "map[h2:6]" {
			t.Errorf("a drained host takes new ones: %s", got)
		}
	})
}

func (f *fixture) setMin(group autoscaling.UID, least int32) {
	f.must(func(tx *fsm.Tx) error {
		tx.ChangeGroup(group, func(g *autoscaling.Group) bool { g.Min = least; return true })
		return nil
	})
}

func TestDrainWaitsForRoomElsewhere(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		f, g := twoHosts(t, 2)
		defer func() { f.resign() }()
		f.setMin(g, 4)
		f.drain("h1", nil)
		time.Sleep(10 * time.Minute)
		if got := f.onHosts(); got != "map[h1:2 h2:2]" || f.inState(g, autoscaling.InService) != 4 {
			t.Errorf("they are on %s", got)
		}
		f.setMin(g, 3)
		f.eventually(5*time.Minute, "the one above the floor leaves", func() bool { return f.onHosts() == "map[h1:1 h2:2]" })
	})
}

func TestDrainSparesProtectedInstancesUntilItsDeadline(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		f, g := twoHosts(t, 9)
		defer func() { f.resign() }()
		f.must(func(tx *fsm.Tx) error {
			for _, i := range f.instances(g) {
				tx.ChangeInstance(g, i.ID, func(i *autoscaling.Instance) bool { i.Protected = i.Host == "h1"; return i.Protected })
			}
			return nil
		})
		f.drain("h1", func(r *control.DrainHostRequest) { r.Force, r.Deadline = true, f.Now().Add(time.Hour) })
		time.Sleep(59 * time.Minute)
		if got := f.onHosts(); got != "map[h1:2 h2:2]" {
			t.Errorf("before the deadline they are on %s", got)
		}
		f.eventually(5*time.Minute, "h1 is empty", func() bool { return f.onHosts() == "map[h2:4]" })
	})
}

func TestDrainIsBlockedIfItsDeadlinePassesWithoutForce(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		f, g := twoHosts(t, 9)
		defer func() { f.resign() }()
		stays := f.on(g, "h1")[0].ID
		protect := func(on bool) {
			f.must(func(tx *fsm.Tx) error {
				tx.ChangeInstance(g, stays, func(i *autoscaling.Instance) bool { i.Protected = on; return true })
				return nil
			})
		}
		protect(true)
		f.drain("h1", func(r *control.DrainHostRequest) { r.Deadline = f.Now().Add(time.Hour) })
		conditions := func() string { return fmt.Sprint(admission.HostConditions(f.View().Reader, f.hostIs("h1"))) }
		time.Sleep(59 * time.Minute)
		if is := conditions(); is != "[]" {
			t.Errorf("before the deadline: %s", is)
		}
		f.eventually(2*time.Minute, "it is blocked", func() bool { return strings.Contains(conditions(), "DRAIN_BLOCKED") })
		if got := explain.DrainBlockers(f.View().Reader, f.hostIs("h1"), f.Now()); len(got) != 1 || !strings.Contains(got[0], "it is protected") {
			t.Errorf("blockers: %q", got)
		}
		if !strings.Contains(f.story(0), "the drain of host h1 is blocked: it was to be empty at 2000-01-01T01:") {
			t.Error("there is no event")
		}
		protect(false)
		f.eventually(time.Minute, "the rest leaves", func() bool { return f.onHosts() == "map[h2:4]" && conditions() == "[]" })
	})
}

func TestADrainNamesTheHookThatHoldsTheHost(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		f, _ := twoHosts(t, 8)
		defer func() { f.resign() }()
		f.must(func(tx *fsm.Tx) error {
			_, err := f.ops.CreateLifecycleHook(tx, control.CreateChildRequest[autoscaling.LifecycleHook]{
				Parent: control.GroupName{Namespace: "default", ID: "web"}, NewMeta: control.NewMeta{ID: "save"},
				Record: autoscaling.LifecycleHook{
					Transition: autoscaling.TransitionTerminating, HeartbeatTimeout: time.Hour, DefaultResult: autoscaling.ResultContinue,
				},
			})
			return err
		})
		f.drain("h1", func(r *control.DrainHostRequest) { r.Force = true })
		f.eventually(5*time.Minute, "the hook is named", func() bool {
			blockers := strings.Join(explain.DrainBlockers(f.View().Reader, f.hostIs("h1"), f.Now()), "\n")
			return strings.Contains(blockers, "stays: hook save holds it until") && strings.Contains(blockers, "asctl hook complete web")
		})
	})
}

func TestForcedDrainLeavesNothingOnTheHost(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		f, g := twoHosts(t, 30)
		defer func() { f.resign() }()
		paused, suspended := f.group("paused", 2, nil), f.group("suspended", 2, nil)
		f.eventually(time.Minute, "they serve", func() bool {
			return f.inState(paused, autoscaling.InService)+f.inState(suspended, autoscaling.InService) == 4
		})
		f.must(func(tx *fsm.Tx) error {
			tx.ChangeGroup(paused, func(g *autoscaling.Group) bool { g.State = autoscaling.GroupPaused; return true })
			tx.ChangeGroup(suspended, func(g *autoscaling.Group) bool {
				g.Suspended = []autoscaling.Process{autoscaling.ProcessTerminate}
				return true
			})
			_, err := f.ops.EnterStandby(tx, control.EnterStandbyRequest{
				Group: control.GroupName{Namespace: "default", ID: "web"}, Instances: []string{string(f.on(g, "h1")[0].ID)}, Decrement: true,
			})
			return err
		})
		f.drain("h1", func(r *control.DrainHostRequest) { r.Force, r.Deadline = true, f.Now().Add(time.Hour) })
		time.Sleep(59 * time.Minute)
		if got := f.onHosts(); got != "map[h1:3 h2:5]" {
			t.Errorf("before the deadline they are on %s", got)
		}
		if got := explain.DrainBlockers(f.View().Reader, f.hostIs("h1"), f.Now()); len(got) != 3 {
			t.Errorf("blockers: %q", got)
		}
		f.eventually(5*time.Minute, "h1 is empty", func() bool { return f.onHosts() == "map[h2:6]" })
		time.Sleep(time.Minute)
		if f.inState(g, autoscaling.InService) != 3 || f.inState(suspended, autoscaling.InService) != 2 || f.inState(paused, autoscaling.InService) != 1 {
			t.Errorf("%s", f.dump())
		}
	})
}

// Each other host has an instance of the group, so that none can take the replacement.
func TestDrainOfAGroupThatIsKeptApartDependsOnMinHealthy(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		f := threeRooms(t)
		defer func() { f.resign() }()
		group := func(id string, least int32) autoscaling.UID {
			return f.group(id, 3, func(s *autoscaling.GroupSpec) {
				s.OnePerHost, s.Maintenance = true, autoscaling.Maintenance{MinHealthyPercent: least, MaxHealthyPercent: 110}
			})
		}
		patient, strict := group("patient", 60), group("strict", 90)
		all := func() int {
			return f.inState(patient, autoscaling.InService) + f.inState(strict, autoscaling.InService)
		}
		f.eventually(time.Minute, "all serve", func() bool { return all() == 6 })
		time.Sleep(f.scheduler.Limits.TakeoverGrace)
		f.drain("h3", nil)
		f.drain("h2", nil)
		time.Sleep(10 * time.Minute)
		if f.inState(patient, autoscaling.InService) != 2 || f.inState(strict, autoscaling.InService) != 3 {
			t.Errorf("%s", f.dump())
		}
		blockers := strings.Join(explain.DrainBlockers(f.View().Reader, f.hostIs("h3"), f.Now()), "\n")
		if !strings.Contains(blockers, "Instance strict/") || !strings.Contains(blockers, "anti_affinity allows no other") {
			t.Error(blockers)
		}
		f.cordon("h2", false)
		f.cordon("h3", false)
		f.eventually(time.Minute, "all serve again", func() bool { return all() == 6 })
	})
}

// Without room for all of them, the others would leave for good.
func TestDrainRemovesNoMoreThanFitElsewhere(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		f := hosted(t, simHosts{"h1": {Zone: "default", Instances: 4}, "h2": {Zone: "default", Instances: 4}})
		f.lead()
		defer func() { f.resign() }()
		g := f.group("web", 7, func(s *autoscaling.GroupSpec) {
			s.Min = 7
			s.Maintenance = autoscaling.Maintenance{MinHealthyPercent: 50, MaxHealthyPercent: 100}
		})
		f.eventually(20*time.Second, "seven in service", func() bool { return f.inState(g, autoscaling.InService) == 7 })
		time.Sleep(f.scheduler.Limits.TakeoverGrace)
		f.drain("h1", nil)
		time.Sleep(10 * time.Minute)
		if taken, _ := f.View().HostUse("", "sim", "h2"); taken.Instances != 4 || f.inState(g, autoscaling.InService) != 7 {
			t.Errorf("%d are in service, on %s", f.inState(g, autoscaling.InService), f.onHosts())
		}
	})
}

func TestDrainThatWaitsForRoomKeepsNoOldInstances(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		f, g := twoHosts(t, 2)
		defer func() { f.resign() }()
		f.setMin(g, 4)
		f.drain("h1", nil)
		f.must(func(tx *fsm.Tx) error {
			tx.ChangeGroup(g, func(g *autoscaling.Group) bool { g.MaxInstanceLifetime = time.Hour; return true })
			return nil
		})
		old := map[autoscaling.InstanceID]bool{}
		for _, i := range f.instances(g) {
			old[i.ID] = i.Host == "h2"
		}
		f.eventually(3*time.Hour, "those on h2 are replaced", func() bool {
			for _, i := range f.instances(g) {
				if old[i.ID] {
					return false
				}
			}
			return f.inState(g, autoscaling.InService) == 4
		})
	})
}

// The group's zones are uneven, too, since zone b has no host.
func TestDrainUsesRoomThatAnotherGroupFrees(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		f := hosted(t, simHosts{"h1": {Zone: "a", Instances: 2}, "h2": {Zone: "a", Instances: 2}})
		f.lead()
		defer func() { f.resign() }()
		f.eventually(10*time.Second, "both hosts", func() bool { return f.View().Host("sim", "h2") != nil })
		h1 := control.HostRequest{Name: control.HostName{Provider: "sim", ID: "h1"}}
		f.must(func(tx *fsm.Tx) error { _, err := f.ops.CordonHost(tx, h1); return err })
		other := f.group("other", 2, inZones("a"))
		f.eventually(20*time.Second, "two on h2", func() bool { return f.inState(other, autoscaling.InService) == 2 })
		f.must(func(tx *fsm.Tx) error { _, err := f.ops.UncordonHost(tx, h1); return err })
		web := f.group("web", 2, inZones("a b"))
		f.eventually(20*time.Second, "two on h1", func() bool { return f.inState(web, autoscaling.InService) == 2 })
		time.Sleep(f.scheduler.Limits.TakeoverGrace)
		f.drain("h1", nil)
		time.Sleep(time.Minute)
		f.setDesired("other", 0)
		f.eventually(30*time.Second, "web on h2", func() bool { return f.onHosts() == "map[h2:2]" })
	})
}

func TestForcedDrainDoesNotWaitForTheWarmupOfARefresh(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		f, g := twoHosts(t, 9)
		defer func() { f.resign() }()
		time.Sleep(time.Hour)
		f.must(func(tx *fsm.Tx) error {
			name := control.GroupName{Namespace: "default", ID: "web"}
			_, err := f.ops.RefreshGroup(tx, control.RefreshGroupRequest{Name: name, All: true, Fast: true, Warmup: time.Hour})
			return err
		})
		f.eventually(time.Minute, "a wave warms up", func() bool { return f.inState(g, autoscaling.InService) > 4 })
		f.drain("h1", func(r *control.DrainHostRequest) { r.Force, r.Deadline = true, f.Now().Add(time.Minute) })
		f.eventually(5*time.Minute, "h1 is empty", func() bool { return !strings.Contains(f.onHosts(), "h1") })
	})
}
