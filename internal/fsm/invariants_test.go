package fsm

import (
	"slices"
	"strings"
	"testing"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm/codec"
	"github.com/asctl/as/test/tier"
)

// sound makes a state in which everything that has an invariant is there.
func sound(t *testing.T) (*leader, autoscaling.UID) {
	l := newLeader(t)
	uid := l.putGroup("web")
	l.do(func(tx *Tx) {
		c := &autoscaling.Configuration{Meta: autoscaling.Meta{UID: tx.NewUID(), Namespace: "default", ID: "web"}, Latest: 1}
		tx.PutConfiguration(c)
		tx.PutConfigurationVersion(&autoscaling.ConfigurationVersion{Configuration: c.UID, Version: 1})
		tx.PutActivity(&autoscaling.Activity{
			ID: tx.NewActivityID(), Group: uid, Kind: autoscaling.ScaleOut, Status: autoscaling.ActivityInProgress,
			Trigger: autoscaling.Trigger{Kind: autoscaling.TriggerSystem}, Launches: 2, LaunchesDone: 1,
		})
		g := *tx.Group(uid)
		g.Converging = 1
		tx.PutGroup(&g)
		served := serving(uid, "i-1")
		served.Activity = 1
		tx.PutInstance(served)
		tx.PutInstance(&autoscaling.Instance{
			InstanceSpec: &autoscaling.InstanceSpec{Group: uid},
			ID:           "i-2", Activity: 1, State: autoscaling.Pending, Step: autoscaling.StepCreate, Deadline: tx.Now(), CreateTime: tx.Now(),
		})
		tx.PutInstance(&autoscaling.Instance{InstanceSpec: &autoscaling.InstanceSpec{Group: uid}, ID: "i-3", State: autoscaling.Terminated, EndTime: tx.Now()})
		tx.PutRule(&autoscaling.Rule{Meta: autoscaling.Meta{ID: "add"}, Group: uid})
		tx.PutLifecycleHook(&autoscaling.LifecycleHook{Meta: autoscaling.Meta{ID: "warm-up"}, Group: uid})
		tx.PutNotification(&autoscaling.Notification{Meta: autoscaling.Meta{ID: "all"}, Group: uid, Target: "ops"})
		tx.PutNotificationTarget(&autoscaling.NotificationTarget{Meta: autoscaling.Meta{UID: "t-1", Namespace: "default", ID: "ops"}})
		tx.PutReleased(&autoscaling.Released{Provider: "sim", MachineID: "m-1"})
		tx.Emit(autoscaling.Event{Type: autoscaling.EventGroupUpdated, Group: uid})
		dead := *tx.Delivery("t-1", 1)
		dead.ID, dead.State, dead.EndTime = tx.NewDeliveryID(), autoscaling.DeliveryDead, tx.Now()
		tx.PutDelivery(&dead)
		tx.PutActivity(&autoscaling.Activity{
			ID: tx.NewActivityID(), Group: uid, Kind: autoscaling.EnterStandby, Status: autoscaling.ActivityInProgress, Launches: 1, Removals: 3, RemovalsCancelled: 1,
		})
		tx.PutInstance(&autoscaling.Instance{
			InstanceSpec: &autoscaling.InstanceSpec{Group: uid},
			ID:           entering, Activity: 1, Moving: 2, Served: true, State: autoscaling.EnteringStandby, Step: autoscaling.StepDrain, Deadline: tx.Now(),
		})
		tx.PutInstance(&autoscaling.Instance{
			InstanceSpec: &autoscaling.InstanceSpec{Group: uid},
			ID:           "i-5", Activity: 1, Moving: 2, Served: true, State: autoscaling.PendingProceed, Step: autoscaling.StepRegister, Deadline: tx.Now(),
		})
		ended := hookWait("first", tx.Now(), tx.Now())
		ended.Result, ended.EndTime = autoscaling.ResultContinue, tx.Now()
		tx.PutInstance(&autoscaling.Instance{
			InstanceSpec: &autoscaling.InstanceSpec{Group: uid},
			ID:           waiting, Activity: 1, Leaving: 2, Served: true, State: autoscaling.TerminatingWait, Step: autoscaling.StepHooks, Deadline: tx.Now(),
			Waits: []autoscaling.HookWait{ended, hookWait("second", tx.Now().Add(1e9), tx.Now()), hookWait("third", tx.Now(), tx.Now())},
		})
		tx.PutRequest(&autoscaling.Request{Namespace: "default", ID: "r1", Time: tx.Now()})
		tx.Emit(autoscaling.Event{})
	})
	return l, uid
}

const entering, waiting = "i-00000000000000004", "i-00000000000000006"

func hookWait(hook string, deadline, start autoscaling.Time) autoscaling.HookWait {
	return autoscaling.HookWait{
		Token: autoscaling.HookToken(waiting, "00000000-0000-7000-8000-000000000001"), Hook: hook, DefaultResult: autoscaling.ResultAbandon,
		StartTime: start, Deadline: deadline, LastDeadline: deadline.Add(1e9),
	}
}

func TestSoundStateBreaksNoInvariant(t *testing.T) {
	tier.Long(t)
	l, _ := sound(t)
	for name, m := range map[string]*Machine{"empty": NewMachine(), "leader": l.m, "follower": replay(t, l.log), "restored": restored(t, snapshotOf(t, l.m))} {
		if broken := m.View().CheckInvariants(); len(broken) > 0 {
			t.Errorf("%s: %v", name, broken)
		}
	}
}

func TestEachBrokenInvariantIsReported(t *testing.T) {
	tier.Long(t)
	group := func(change func(g *autoscaling.Group)) func(tx *Tx, uid autoscaling.UID) {
		return func(tx *Tx, uid autoscaling.UID) {
			g := *tx.Group(uid)
			change(&g)
			tx.PutGroup(&g)
		}
	}
	refresh := func(f autoscaling.RefreshStatus) func(tx *Tx, uid autoscaling.UID) {
		return group(func(g *autoscaling.Group) { g.Refresh = &f })
	}
	instance := func(id autoscaling.InstanceID, change func(i *autoscaling.Instance)) func(tx *Tx, uid autoscaling.UID) {
		return func(tx *Tx, uid autoscaling.UID) {
			i := *tx.FindInstance(id)
			change(&i)
			tx.PutInstance(&i)
		}
	}
	activity := func(change func(a *autoscaling.Activity)) func(tx *Tx, uid autoscaling.UID) {
		return func(tx *Tx, uid autoscaling.UID) {
			a := *tx.Activity(1)
			change(&a)
			tx.PutActivity(&a)
		}
	}
	wait := func(n int, change func(w *autoscaling.HookWait)) func(tx *Tx, uid autoscaling.UID) {
		return instance(waiting, func(i *autoscaling.Instance) {
			i.Waits = slices.Clone(i.Waits)
			change(&i.Waits[n])
		})
	}
	delivery := func(id uint64, change func(d *autoscaling.Delivery)) func(tx *Tx, uid autoscaling.UID) {
		return func(tx *Tx, _ autoscaling.UID) {
			d := *tx.Delivery("t-1", id)
			change(&d)
			tx.PutDelivery(&d)
		}
	}
	inOutbox := func(change func(o *outbox)) func(tx *Tx, uid autoscaling.UID) {
		return func(tx *Tx, _ autoscaling.UID) {
			tx.PutNode(&autoscaling.Node{ID: "n1"})
			change(tx.st.ownOutbox(tx.st.outbox("t-1")))
		}
	}
	behind := func(change func(st *state, s *shard)) func(tx *Tx, uid autoscaling.UID) {
		return func(tx *Tx, uid autoscaling.UID) {
			tx.PutNode(&autoscaling.Node{ID: "n1"})
			change(tx.st, tx.st.own(tx.st.shard(uid)))
		}
	}
	for want, breakIt := range map[string]func(tx *Tx, uid autoscaling.UID){
		"0 <= min 5 <= desired 1 <= max 1000 does not hold": group(func(g *autoscaling.Group) { g.Min = 5 }),
		`unknown state ""`:                                                             group(func(g *autoscaling.Group) { g.State = "" }),
		"suspended processes are out of order":                                         group(func(g *autoscaling.Group) { g.Suspended = []autoscaling.Process{"B", "A"} }),
		"condition A is out of order":                                                  group(func(g *autoscaling.Group) { g.Conditions = []autoscaling.Condition{{Type: "B"}, {Type: "A"}} }),
		"delete activity 7 does not exist":                                             group(func(g *autoscaling.Group) { g.State, g.DeleteActivity = autoscaling.GroupDeleting, 7 }),
		"converging activity 9 does not exist":                                         group(func(g *autoscaling.Group) { g.Converging = 9 }),
		"deleted, but has the lifecycle hook warm-up":                                  group(func(g *autoscaling.Group) { g.State = autoscaling.GroupDeleted }),
		"deleted, but has 5 instances that are not final":                              group(func(g *autoscaling.Group) { g.State = autoscaling.GroupDeleted }),
		"3 counted and unproven instances exceed the limit of 1, and launches went on": group(func(g *autoscaling.Group) { g.Max, g.Desired = 0, 0 }),
		`state PENDING has no step "CHECK"`:                                            instance("i-2", func(i *autoscaling.Instance) { i.Step = autoscaling.StepCheck }),
		"PENDING without a deadline":                                                   instance("i-2", func(i *autoscaling.Instance) { i.Deadline = 0 }),
		"PENDING, but has the end time":                                                instance("i-2", func(i *autoscaling.Instance) { i.EndTime = 1 }),
		"instance i-2 is launched by activity 8, which does not":                       instance("i-2", func(i *autoscaling.Instance) { i.Activity = 8 }),
		"instance i-1 leaves for activity 8, which does not exist":                     instance("i-1", func(i *autoscaling.Instance) { i.Leaving = 8 }),
		"waits for 1 launches, but 0 launching instances":                              instance("i-2", func(i *autoscaling.Instance) { i.Served = true }),
		"waits for 0 removals, but 1 leaving instances":                                instance("i-1", func(i *autoscaling.Instance) { i.Leaving = 1 }),
		"TERMINATED, but has no end time":                                              instance("i-3", func(i *autoscaling.Instance) { i.EndTime = 0 }),
		"TERMINATED, but may still be in pool web": instance("i-3", func(i *autoscaling.Instance) {
			i.Balancers = []autoscaling.BalancerAttachment{{Pool: "web", State: autoscaling.AttachmentDraining}}
		}),
		"TERMINATED, but may still be in access list web": instance("i-3", func(i *autoscaling.Instance) {
			i.AccessLists = []autoscaling.AccessListAttachment{{List: "web", State: autoscaling.AttachmentActive}}
		}),
		"ENTERING_STANDBY, but no activity moves it":                   instance(entering, func(i *autoscaling.Instance) { i.Moving = 0 }),
		"IN_SERVICE, but activity 2 moves it out of standby":           instance("i-1", func(i *autoscaling.Instance) { i.Moving = 2 }),
		"instance i-5 is launched by activity 8, which does not exist": instance("i-5", func(i *autoscaling.Instance) { i.Moving = 8 }),
		"waits for 2 removals, but 1 leaving instances":                instance(entering, func(i *autoscaling.Instance) { i.State, i.Step, i.Moving = autoscaling.Standby, 0, 0 }),
		"IN_PROGRESS, but waits for nothing": func(tx *Tx, uid autoscaling.UID) {
			tx.PutActivity(&autoscaling.Activity{ID: tx.NewActivityID(), Group: uid, Status: autoscaling.ActivityInProgress})
		},
		"101 victims exceed the limit of 100":                                activity(func(a *autoscaling.Activity) { a.Victims = make([]autoscaling.Victim, 101) }),
		"the deadline is 2023-11-14T22:13:21Z":                               instance(waiting, func(i *autoscaling.Instance) { i.Deadline = 1_700_000_001_000_000 }),
		"waits for hooks, but none is open":                                  instance(waiting, func(i *autoscaling.Instance) { i.Waits = i.Waits[:1] }),
		"TERMINATING_PROCEED, but 2 hooks still hold it":                     instance(waiting, func(i *autoscaling.Instance) { i.State, i.Step = autoscaling.TerminatingProceed, autoscaling.StepStop }),
		"the wait for hook third has the deadline never":                     wait(2, func(w *autoscaling.HookWait) { w.Deadline = 0 }),
		"the wait for hook second has no default result":                     wait(1, func(w *autoscaling.HookWait) { w.DefaultResult = "" }),
		"the wait for hook first has the result CONTINUE, but no end time":   wait(0, func(w *autoscaling.HookWait) { w.EndTime = 0 }),
		`the token of the wait for hook second names instance ""`:            wait(1, func(w *autoscaling.HookWait) { w.Token = "" }),
		"delivery 1: PENDING, but has no time to give up":                    delivery(1, func(d *autoscaling.Delivery) { d.GiveUp = 0 }),
		"delivery 1: the next attempt":                                       delivery(1, func(d *autoscaling.Delivery) { d.NextTime = d.GiveUp + 1 }),
		"delivery 1: PENDING, but has the end time":                          delivery(1, func(d *autoscaling.Delivery) { d.EndTime = 1 }),
		`delivery 1: unknown state ""`:                                       delivery(1, func(d *autoscaling.Delivery) { d.State = "" }),
		"delivery 2: DEAD, but has no end time":                              delivery(2, func(d *autoscaling.Delivery) { d.EndTime = 0 }),
		"the counts are {Pending:1 Dead:0}, expected {Pending:1 Dead:1}":     inOutbox(func(o *outbox) { o.dead = table[uint64, *autoscaling.Delivery]{} }),
		"1 lanes have pending deliveries, the index of due deliveries has 0": inOutbox(func(o *outbox) { o.due = table[string, *autoscaling.Delivery]{} }),
		"delivery 1 is the head of its lane, but missing in the index of due deliveries": inOutbox(func(o *outbox) {
			d, _ := o.deliveries.get(2)
			edit(&o.due, o.owner).set(dueKey(d), d)
			d, _ = o.deliveries.get(1)
			o.due.delete(o.owner, dueKey(d))
		}),
		"delivery 2: the number exceeds the last one given, 1": behind(func(st *state, _ *shard) { st.lastDelivery = 1 }),
		"1 notification targets exist, the index has 2":        behind(func(st *state, _ *shard) { edit(&st.targetNames, st.mutable).set("more", "other") }),
		"released machine m-1 of sim: stored under another key": behind(func(st *state, _ *shard) {
			edit(&st.released, st.mutable).set("other", Reader{st}.Released("sim", "m-1"))
		}),
		"the counts do not add up":                                    activity(func(a *autoscaling.Activity) { a.LaunchesDone = 5 }),
		"IN_PROGRESS, but has the end time":                           activity(func(a *autoscaling.Activity) { a.EndTime = 1 }),
		"the status is missing":                                       activity(func(a *autoscaling.Activity) { a.Status = "" }),
		"FAILED, but 1 launching":                                     activity(func(a *autoscaling.Activity) { a.Status = autoscaling.ActivityFailed }),
		"1001 outcomes exceed the limit of 1000":                      activity(func(a *autoscaling.Activity) { a.Outcomes = make([]autoscaling.Outcome, 1001) }),
		"converging activity 1 is SUCCESSFUL":                         activity(func(a *autoscaling.Activity) { a.Status = autoscaling.ActivitySuccessful }),
		"belongs to another group or was not triggered by the system": activity(func(a *autoscaling.Activity) { a.Trigger.Kind = autoscaling.TriggerManual }),
		"latest or default version 2 does not exist":                  func(tx *Tx, _ autoscaling.UID) { changeLatest(tx, 2) },
		"version 1 exceeds the latest version, 0":                     func(tx *Tx, _ autoscaling.UID) { changeLatest(tx, 0) },
		"the answer has 5000 bytes": func(tx *Tx, _ autoscaling.UID) {
			tx.PutRequest(&autoscaling.Request{ID: "big", Answer: make([]byte, 5000)})
		},
		"the counts are {ByState":                                     behind(func(_ *state, s *shard) { s.counts.Live++ }),
		"IN_PROGRESS, but missing in the index of running activities": behind(func(_ *state, s *shard) { s.running = table[autoscaling.ActivityID, *autoscaling.Activity]{} }),
		"the index by name has uid":                                   behind(func(st *state, _ *shard) { edit(&st.groupNames, st.mutable).set(name("default", "web"), "other") }),
		"1 groups exist, the index has 2":                             behind(func(st *state, _ *shard) { edit(&st.groupNames, st.mutable).set("more", "other") }),
		"6 instances exist, the index has 7":                          behind(func(st *state, s *shard) { st.instances.add(st.mutable, "i-9", s.record.UID) }),
		"the id leads to another record":                              behind(func(st *state, _ *shard) { st.instances.remove(st.mutable, "i-1") }),
		"the number exceeds the last one given, 0":                    behind(func(st *state, _ *shard) { st.lastActivity = 0 }),
		"5 live instances exist, the index by creation has 0":         behind(func(_ *state, s *shard) { s.byCreation = table[string, struct{}]{} }),
		"0 instances are replacements, their index has 1":             behind(func(st *state, s *shard) { edit(&s.replacing, st.mutable).set("i-1", struct{}{}) }),
		"1 final instances exist, the index by end time has 0":        behind(func(_ *state, s *shard) { s.finalOrder = table[string, codec.Encoded]{} }),
		"1 exist, the index by time has 0":                            behind(func(st *state, _ *shard) { st.requestOrder = table[string, *autoscaling.Request]{} }),
		"1 exist, the index by caller has 0":                          behind(func(st *state, _ *shard) { st.requestsOf = table[string, *autoscaling.Request]{} }),
		"i-1 is a canary, but there has been no refresh":              instance("i-1", func(i *autoscaling.Instance) { i.Canary = true }),
		"is a canary, but is not counted":                             instance(waiting, func(i *autoscaling.Instance) { i.Canary = true }),
		"the refresh is FAILED and has the end time never":            refresh(autoscaling.RefreshStatus{State: autoscaling.RefreshFailed}),
		"the refresh is BAKING and has the wait time never":           refresh(autoscaling.RefreshStatus{State: autoscaling.RefreshBaking}),
		"the refresh is approved, but does not wait":                  refresh(autoscaling.RefreshStatus{Approved: true}),
		"the refresh is CANCELLED, but owes capacity":                 refresh(autoscaling.RefreshStatus{State: autoscaling.RefreshCancelled, Owed: 1}),
		"the source of the refresh, does not exist":                   refresh(autoscaling.RefreshStatus{State: autoscaling.RefreshRollingBack}),
		"event 7 is in the place of event 1": behind(func(st *state, _ *shard) {
			st.events.chunks[0].fresh.events[0].record = &autoscaling.Event{Index: 7}
		}),
	} {
		t.Run(want, func(t *testing.T) {
			l, uid := sound(t)
			l.do(func(tx *Tx) { breakIt(tx, uid) })
			broken := l.m.View().CheckInvariants()
			if !slices.ContainsFunc(broken, func(s string) bool { return strings.Contains(s, want) }) {
				t.Errorf("the broken invariants are %q", broken)
			}
			if again := l.m.View().CheckInvariants(); !slices.Equal(broken, again) {
				t.Error("the second check has another result")
			}
		})
	}
}

func changeLatest(tx *Tx, latest int32) {
	c := *tx.ConfigurationByID("default", "web")
	c.Latest = latest
	tx.PutConfiguration(&c)
}

// A lowered max size leaves surplus instances, which are removed one by one.
func TestLoweredMaxSizeBreaksNoInvariant(t *testing.T) {
	tier.Long(t)
	l, uid := sound(t)
	l.do(func(tx *Tx) {
		g := *tx.Group(uid)
		g.Max, g.Desired, g.UpdateTime = 0, 0, tx.Now()
		tx.PutGroup(&g)
	})
	if broken := l.m.View().CheckInvariants(); len(broken) > 0 {
		t.Error(broken)
	}
}
