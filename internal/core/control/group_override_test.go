package control_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/core/control/controltest/story"
	"github.com/asctl/as/internal/core/plan"
	"github.com/asctl/as/internal/core/upkeep"
	"github.com/asctl/as/internal/fsm"
)

// ordered has the group web with 4 instances, between 2 and 8.
type ordered struct {
	*story.Story
	t *testing.T
}

const unset = -1

var orderedGroup = control.GroupRequest{Caller: control.Caller{Principal: "alice"}, Name: control.GroupName{Namespace: "default", ID: "web"}}

func newOrdered(t *testing.T) ordered {
	return ordered{story.After("configuration web; group web min=2 desired=4 max=8 configuration=web cooldown=0s; drive"), t}
}

func forAnHour() control.OrderRequest {
	return control.OrderRequest{GroupRequest: orderedGroup, Duration: new(time.Hour), Reason: "sale"}
}

func (s ordered) tryOverride(order control.OrderRequest, low, high int32) error {
	req := control.OverrideGroupRequest{OrderRequest: order}
	if low != unset {
		req.Min = &low
	}
	if high != unset {
		req.Max = &high
	}
	return s.Do(func(tx *fsm.Tx) error { return second(s.Ops.OverrideGroup(tx, req)) })
}

func (s ordered) override(low, high int32) {
	s.t.Helper()
	wantRefusal(s.t, s.tryOverride(forAnHour(), low, high), "")
	s.Drive()
}

func (s ordered) run(script string) {
	s.t.Helper()
	wantResult(s.t, s.Story, script, "")
}

func (s ordered) pass(d time.Duration) {
	s.Advance(d)
	s.Drive()
}

func (s ordered) addRule(r autoscaling.Rule) {
	s.t.Helper()
	wantRefusal(s.t, ruleBook{s.World}.put("rule", r), "")
}

// want compares the bounds that hold and the desired capacity.
func (s ordered) want(sizes string) {
	s.t.Helper()
	g := s.Group("web")
	if got := fmt.Sprintf("%d/%d/%d", g.Min, g.Desired, g.Max); got != sizes {
		s.t.Fatalf("min/desired/max is %s, want %s", got, sizes)
	}
}

func TestAfterAnOverrideTheGroupReturns(t *testing.T) {
	script := func(text string) func(ordered) { return func(s ordered) { s.run(text) } }
	rule := func(r autoscaling.Rule, floor int32, objection note.Note) func(ordered) {
		return func(s ordered) {
			s.addRule(r)
			s.Ops.Floor = func(fsm.Reader, *autoscaling.Group, autoscaling.Time) (int32, note.Note) { return floor, objection }
		}
	}
	tracking, onlyOut := bookCPU(50), bookCPU(50)
	onlyOut.TargetTracking.DisableScaleIn = true
	window := autoscaling.Rule{Window: &autoscaling.WindowRule{Cron: "30 8 * * *", Duration: time.Hour, Capacity: 6}}
	for _, c := range []struct {
		name          string
		low, high     int32
		meanwhile     func(ordered)
		during, after string
	}{
		{"down to its size", 7, unset, script("drive"), "7/7/8", "2/4/8"},
		{"from above max_size", 12, unset, script("drive"), "12/12/12", "2/4/8"},
		{"up from below min_size", unset, 0, script("drive"), "0/0/0", "2/4/8"},
		{"to a size that somebody has set", 6, unset, script("set-desired web 7"), "6/7/8", "2/7/8"},
		{"to the size that it has, if somebody has set that", 6, unset, script("set-desired web 6"), "6/6/8", "2/6/8"},
		{"to its size, if a scale-in has ended at the override's minimum", 6, unset, func(s ordered) {
			s.Write(func(tx *fsm.Tx) { // as the start and the end of a window leave it
				tx.ChangeGroup(s.Group("web").UID, func(g *autoscaling.Group) bool {
					g.Override = new(*g.Override)
					g.Override.Held = 8
					return true
				})
			})
		}, "6/6/8", "2/4/8"},
		{"to its size and what was attached", 6, unset,
			script("machine own address=10.9.0.1; attach web machines=own; drive"), "6/7/8", "2/5/8"},
		{"to its size less what was removed", 0, 2, script("remove web instances=i4 decrement; drive"), "0/1/2", "2/3/8"},
		{"to its size after a standby", 0, 2,
			script("enter-standby web instances=i4 decrement; drive; exit-standby web instances=i4; drive"), "0/2/2", "2/4/8"},
		{"to its size after an attachment that fails", 6, unset,
			script("hook web/h LAUNCHING; machine own address=10.9.0.1; attach web machines=own run-hooks; drive; " +
				"complete web ABANDON instance=i7 hook=h; drive"), "6/6/8", "2/4/8"},
		{"into its bounds", unset, 20, script("set-desired web 15"), "2/15/20", "2/8/8"},
		{"into new bounds", 7, unset, script("update web min=5 max=6"), "7/7/7", "5/5/6"},
		{"to the size of an update", 7, unset, script("update web desired=3"), "7/7/8", "2/3/8"},
		{"to its size, if an update repeats what it has read", 12, unset, script("update web desired=12"), "12/12/12", "2/4/8"},
		{"to the sizes of a task", 7, unset, script("task web/t in=1m min=1 desired=1 max=3; advance 1m; drive"), "7/7/7", "1/1/3"},
		{"to what a task's rule adds", 7, unset,
			script("rule web/add CHANGE_IN_CAPACITY 1; task web/t in=1m rule=add; advance 1m; drive"), "7/7/8", "2/5/8"},
		{"to its first size after a second override", 7, unset, func(s ordered) { s.override(5, unset) }, "5/5/8", "2/4/8"},
		{"also while it is paused", 7, unset, script("pause web"), "7/7/8", "2/4/8"},
		{"also in a cooldown for all", unset, 20, script("update web scope=ALL cooldown=2h; set-desired web 9; drive"), "2/9/20", "2/8/8"},
		{"no lower than an open window", 7, unset, func(s ordered) { s.addRule(window) }, "7/7/8", "2/6/8"},
		{"no lower than a rule that only scales out", 7, unset, rule(onlyOut, 5, ""), "7/7/8", "2/5/8"},
		{"at the pace of a rule that follows the load", 7, unset, rule(tracking, 3, ""), "7/7/8", "2/7/8"},
		{"at the pace of its alarms", 7, unset,
			script("rule web/less CHANGE_IN_CAPACITY -1; alarm web/low below=10 rules=less"), "7/7/8", "2/7/8"},
		{"up only as far as a rule sees load", unset, 2, rule(tracking, 2, ""), "2/2/2", "2/2/8"},
		{"up to its size if that rule is blind", unset, 2, rule(tracking, 2, "no data"), "2/2/2", "2/4/8"},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := newOrdered(t)
			s.override(c.low, c.high)
			end := s.Now.Add(time.Hour)
			c.meanwhile(s)
			s.pass(end.Sub(s.Now) - time.Microsecond)
			s.want(c.during)
			s.pass(time.Microsecond)
			s.want(c.after)
			if g := s.Group("web"); g.Override != nil || g.State == autoscaling.GroupActive && s.View().Counts(g.UID).Serving != g.Desired {
				t.Errorf("override %+v, %d serve", g.Override, s.View().Counts(g.UID).Serving)
			}
		})
	}
}

func TestTheSizeOfAWindowDoesNotOutlastItInAnOverride(t *testing.T) {
	s := newOrdered(t)
	s.addRule(autoscaling.Rule{Window: &autoscaling.WindowRule{Cron: "0 8 * * *", Duration: time.Minute, Capacity: 6}})
	s.Write(func(tx *fsm.Tx) {
		g := s.Group("web")
		outcome := plan.NewRules(0).Evaluate(tx.Reader, g, s.Now, plan.RuleInputs{Operations: s.Ops})
		s.Ops.ApplyRuleChange(tx, *outcome.Change)
	})
	s.want("2/6/8")
	s.override(7, unset)
	s.pass(time.Hour)
	s.want("2/2/8")
}

func TestAnOverrideKeepsAGroupAwakeAndLeavesItsLastInstance(t *testing.T) {
	s := ordered{story.After("configuration web; group web min=0 max=8 configuration=web"), t}
	s.Write(func(tx *fsm.Tx) {
		tx.ChangeGroup(s.Group("web").UID, func(g *autoscaling.Group) bool { sleepsAfterAMinute(&g.GroupSpec); return true })
	})
	s.override(3, unset)
	if s.Ops.MaySleep(s.View().Reader, s.Group("web"), s.Now) {
		t.Error("it may sleep")
	}
	s.pass(time.Hour)
	s.want("0/1/8")
}

func TestAnOverrideEndsBeforeARestoredGroupLaunchesForIt(t *testing.T) {
	s := newOrdered(t)
	s.override(12, unset)
	s.MustDo(func(tx *fsm.Tx) error { return second(s.Ops.PauseGroupUntil(tx, forAnHour())) })
	end, later := s.Now.Add(time.Hour), s.Now.Add(24*time.Hour)
	next, finish, err := upkeep.Restore(s.View())(s.View(), later, s.IDs())
	wantRefusal(t, err, "")
	held := next.Draft(later, s.IDs())
	held.Do(func(tx *fsm.Tx) { wantRefusal(t, finish(tx), "") })
	next, _, err = upkeep.ConfirmRestore(false, upkeep.Listed{})(held.View(), later, s.IDs())
	wantRefusal(t, err, "")
	uid := s.Group("web").UID
	if g := next.Group(uid); g.Override.Order.EndTime != end || g.TimedPause.EndTime != end {
		t.Fatalf("the restore has moved an end: %+v, %+v", g.Override, g.TimedPause)
	}
	d := next.Draft(later, s.IDs())
	for range 2 {
		for _, decision := range plan.Look(d.View().Reader, uid, later, plan.Outside{}).Decisions {
			d.Do(func(tx *fsm.Tx) { wantRefusal(t, decision.Apply(tx, s.Ops), "") })
		}
	}
	if g, live := d.View().Group(uid), d.View().Counts(uid).Live; g.Desired != 4 || live != 4 || g.NextOrderEnd() != autoscaling.Never {
		t.Errorf("desired %d, %d instances, next end %s", g.Desired, live, g.NextOrderEnd())
	}
}

func TestOrdersKeepTheirLengthWhenTimeIsSetBack(t *testing.T) {
	s := newOrdered(t)
	right := s.Now
	s.Advance(365 * 24 * time.Hour)
	s.override(7, unset)
	s.MustDo(func(tx *fsm.Tx) error { return second(s.Ops.PauseGroupUntil(tx, forAnHour())) })
	s.Write(func(tx *fsm.Tx) { upkeep.SetTime(tx, right) })
	s.Now = right
	for _, adapt := range upkeep.AdaptTimes(s.View().Reader) {
		s.Write(adapt)
	}
	if g := s.Group("web"); g.Override.Order.EndTime != right.Add(time.Hour) || g.TimedPause.EndTime != right.Add(time.Hour) {
		t.Errorf("%+v, %+v", g.Override, g.TimedPause)
	}
}

func TestAPauseEndsAsItsLastOrderSays(t *testing.T) {
	s := newOrdered(t)
	pause := func() { s.MustDo(func(tx *fsm.Tx) error { return second(s.Ops.PauseGroupUntil(tx, forAnHour())) }) }
	want := func(state autoscaling.GroupState, serving int32) {
		t.Helper()
		if g := s.Group("web"); g.State != state || s.View().Counts(g.UID).Serving != serving {
			t.Fatalf("%s with %d instances, want %s with %d", g.State, s.View().Counts(g.UID).Serving, state, serving)
		}
	}
	pause()
	s.run("set-desired web 5")
	if wake := plan.Look(s.View().Reader, s.Group("web").UID, s.Now, plan.Outside{}).Wake; wake != s.Now.Add(time.Hour) {
		t.Errorf("the next pass is at %s", wake)
	}
	s.pass(time.Hour - time.Second)
	want(autoscaling.GroupPaused, 4)
	s.pass(time.Second)
	want(autoscaling.GroupActive, 5)

	pause()
	s.run("pause web")
	s.pass(2 * time.Hour)
	want(autoscaling.GroupPaused, 5)

	pause()
	s.run("resume web; pause web")
	s.pass(2 * time.Hour)
	want(autoscaling.GroupPaused, 5)
}

func TestWhatAnOverrideRefuses(t *testing.T) {
	s := newOrdered(t)
	lasting := func(d time.Duration) control.OrderRequest {
		return control.OrderRequest{GroupRequest: orderedGroup, Duration: &d}
	}
	ending := func(d time.Duration) control.OrderRequest {
		return control.OrderRequest{GroupRequest: orderedGroup, EndTime: new(s.Now.Add(d))}
	}
	both := ending(time.Hour)
	both.Duration = new(time.Hour)
	wantRefusal(t, s.tryOverride(forAnHour(), unset, unset), "or max_size is required")
	wantRefusal(t, s.tryOverride(forAnHour(), 5, 3), "5 is above max_size 3")
	wantRefusal(t, s.tryOverride(control.OrderRequest{GroupRequest: orderedGroup}, 5, unset), "end_time is required")
	wantRefusal(t, s.tryOverride(both, 5, unset), "not both")
	for _, d := range []time.Duration{-time.Hour, 0, autoscaling.MaxOrderDuration + time.Second} {
		wantRefusal(t, s.tryOverride(lasting(d), 5, unset), "31 days")
		wantRefusal(t, s.tryOverride(ending(d), 5, unset), "31 days")
	}
	s.want("2/4/8")

	wantRefusal(t, s.tryOverride(ending(autoscaling.MaxOrderDuration), 5, 6), "")
	wantResult(t, s.Story, "set-desired web 4", "until its override ends")
	wantResult(t, s.Story, "update web desired=9", "until its override ends")
	s.run("drive; enter-standby web instances=i1; drive; set-desired web 6; drive")
	wantResult(t, s.Story, "exit-standby web instances=i1", "give an override with the maximum 7")
	wantResult(t, s.Story, "update web min=9", "9 is above max_size 8")
	exclusive := func(g *autoscaling.GroupSpec) { g.Min, g.Max, g.Exclusive = 0, 1, true }
	wantRefusal(t, sleepy{s.Story}.edit(exclusive), "cannot both be exclusive")

	s.run("delete web force")
	wantRefusal(t, s.tryOverride(forAnHour(), 5, unset), "GROUP_DELETING")
}
