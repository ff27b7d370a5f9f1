package scheduler

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/core/plan"
	"github.com/asctl/as/internal/explain"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/test/tier"
)

func TestNameWorksOnAllHostsWhenItsInstanceIsInService(t *testing.T) {
	tier.Long(t)
	testNames(t, func(t *testing.T, f namesFixture) {
		db, web := f.withClients(0, nil)
		f.wantNames(0, "db[]")
		f.setDesired("db", 1)
		i := f.serving(3*time.Second, db, 1)[0]
		f.wantNames(0, leadsTo("db", i))
		own := f.relays.specOf(i.ID)
		client := f.relays.specOf(f.instances(web)[0].ID)
		if !slices.Equal(own.Own, []string{"db"}) || client.Namespace != "default" || client.Own != nil {
			t.Errorf("db has %+v, web %+v", own, client)
		}
		if targets := plan.NamedTargets(f.View().Reader, "default", "DB", 5432); len(targets) != 1 {
			t.Errorf("targets: %v", targets)
		}

		writes := f.relays.countWrites()
		time.Sleep(time.Hour)
		f.relays.with(func() {
			if n := f.relays.writes - writes; f.relays.dials != 1 || n > 2*240 {
				t.Errorf("%d dials, and %d writes in an idle hour", f.relays.dials, n)
			}
			f.relays.names["h2"] = nil
		})
		f.wantNames(repairNamesEvery+time.Second, leadsTo("db", i))
		if found := explain.Findings(f.View().Reader, "", f.Now()); len(found) > 0 {
			t.Errorf("findings: %+v", found)
		}
	})
}

func TestClusterWithoutNamesWritesNone(t *testing.T) {
	tier.Long(t)
	testNames(t, func(t *testing.T, f namesFixture) {
		i := f.serving(5*time.Second, f.group("web", 1, nil), 1)[0]
		time.Sleep(time.Minute)
		if f.relays.countWrites()+f.relays.countDials() > 0 || f.relays.specOf(i.ID) != nil {
			t.Errorf("%d writes and %d dials", f.relays.countWrites(), f.relays.countDials())
		}
	})
}

func TestPortIsATargetOnlyAfterItHasAccepted(t *testing.T) {
	tier.Long(t)
	testNames(t, func(t *testing.T, f namesFixture) {
		f.relays.listen(false)
		db, _ := f.withClients(1, nil)
		f.wantNames(20*time.Second, "db[]")
		f.relays.listen(true)
		f.wantNames(2*time.Second, leadsTo("db", f.instances(db)...))
	})
}

func TestInstancesThatAreReadyTogetherJoinInOneWrite(t *testing.T) {
	tier.Long(t)
	for lastDial, want := range map[time.Duration][]int{30 * time.Millisecond: {3}, portTimeout: {2, 3}} {
		var targets []int
		areTogether := false
		// The order of goroutines sometimes splits the launch into two calls, whose instances are ready at different times.
		for attempt := 0; attempt < 10 && !areTogether; attempt++ {
			targets, areTogether = targetsOfWrites(t, lastDial)
		}
		if !areTogether || !slices.Equal(targets, want) {
			t.Errorf("with a dial of %s, the writes have %v targets, want %v; ready together: %t", lastDial, targets, want, areTogether)
		}
	}
}

// targetsOfWrites launches three instances, and returns the number of targets in each write of their name.
func targetsOfWrites(t *testing.T, lastDial time.Duration) (targets []int, areReadyTogether bool) {
	testNames(t, func(t *testing.T, f namesFixture) {
		db, _ := f.withClients(0, nil)
		f.relays.with(func() { f.relays.dialTimes = []time.Duration{10 * time.Millisecond, 20 * time.Millisecond, lastDial} })
		changes := f.changesDuring(func() {
			f.setDesired("db", 3)
			f.serving(5*time.Second, db, 3)
		})
		for _, names := range changes["h1"] {
			targets = append(targets, strings.Count(names, ":5432"))
		}
		readyTimes := map[autoscaling.Time]bool{}
		for _, i := range f.instances(db) {
			for e := range i.Timeline.All() {
				if e.State == autoscaling.PendingProceed && e.Step == autoscaling.StepNone {
					readyTimes[e.Time] = true
				}
			}
		}
		areReadyTogether = len(readyTimes) == 1
	})
	return targets, areReadyTogether
}

func TestPortThatNeverOpensIsTriedRarelyAndReported(t *testing.T) {
	tier.Long(t)
	testNames(t, func(t *testing.T, f namesFixture) {
		f.relays.listen(false)
		db, _ := f.withClients(2, nil)
		f.refresh("db")
		time.Sleep(time.Hour)
		if refresh := f.View().Group(db).Refresh; !refresh.Is(autoscaling.RefreshSuccessful) {
			t.Errorf("the refresh of workers: %+v", refresh)
		}
		before := f.relays.countDials()
		time.Sleep(10 * time.Minute)
		if n := f.relays.countDials() - before; n < 2 || n > 2*21 {
			t.Errorf("%d dials in ten minutes", n)
		}
		if got := f.finding(explain.KindNameWithoutPort).Problem; !strings.Contains(got, "listens on port 5432") {
			t.Errorf("finding: %q", got)
		}
	})
}

func TestInstanceWithAPassingCheckWaitsForItsFirstPort(t *testing.T) {
	tier.Long(t)
	testNames(t, func(t *testing.T, f namesFixture) {
		f.relays.listen(false)
		db, _ := f.withClients(0, withPoolAndList)
		f.setDesired("db", 1)
		time.Sleep(8 * time.Second)
		if i := f.instances(db)[0]; i.Step != autoscaling.StepCheck || !strings.Contains(i.HealthMessage().String(), "5432") {
			t.Fatalf("it is %s: %s", i.State, i.HealthMessage())
		}
		f.relays.listen(true)
		i := f.serving(2*time.Second, db, 1)[0]
		f.wantNames(0, leadsTo("db", i))
		if i.HealthMessage() != "" {
			t.Errorf("it keeps the message %q", i.HealthMessage())
		}
	})
}

func TestWaitForPortsFailsNoLaunchOfAScaleOut(t *testing.T) {
	tier.Long(t)
	for _, timeout := range []time.Duration{10 * time.Second, 5 * time.Minute} {
		testNames(t, func(t *testing.T, f namesFixture) {
			db, _ := f.withClients(1, func(s *autoscaling.GroupSpec) { s.LaunchTimeout = timeout })
			first := f.instances(db)[0]
			f.relays.listenOnlyWhereAccepted()
			f.setDesired("db", 2)
			f.serving(min(timeout, time.Minute)+3*time.Second, db, 2)
			f.wantNames(time.Second, leadsTo("db", first))
		})
	}
}

func (f namesFixture) refresh(group string) {
	f.must(func(tx *fsm.Tx) error {
		name := control.GroupName{Namespace: "default", ID: group}
		_, err := f.ops.RefreshGroup(tx, control.RefreshGroupRequest{Name: name, All: true, Fast: true})
		return err
	})
}

func TestDeployKeepsOldInstancesUntilNewOnesAccept(t *testing.T) {
	tier.Long(t)
	testNames(t, func(t *testing.T, f namesFixture) {
		db, _ := f.withClients(2, nil)
		old := f.instances(db)
		f.relays.listenOnlyWhereAccepted()
		f.refresh("db")
		f.wantNames(2*time.Minute, leadsTo("db", old...))
		changes := f.changesDuring(func() {
			f.relays.listen(true)
			time.Sleep(5 * time.Minute)
		})
		now := f.serving(0, db, 2)
		f.wantNames(0, leadsTo("db", now...))
		if now[0].ID <= old[1].ID || slices.Contains(changes["h1"], "db[]") {
			t.Errorf("changes: %v", changes)
		}
	})
}

func TestDrainWaitsForConnectionsForAShortTime(t *testing.T) {
	tier.Long(t)
	for name, test := range map[string]struct {
		exclusive     bool
		closeAfter    time.Duration
		least, before time.Duration
	}{
		"they close": {false, 3 * time.Second, 3 * time.Second, 4 * time.Second},
		"they stay":  {false, time.Hour, nameDrainTimeout, nameDrainTimeout + time.Second},
		"exclusive":  {true, time.Hour, 0, time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			testNames(t, func(t *testing.T, f namesFixture) {
				db, _ := f.withClients(1, func(s *autoscaling.GroupSpec) { s.Max, s.Exclusive = 1, test.exclusive })
				f.relays.with(func() { f.relays.connections = 1 })
				defer time.AfterFunc(test.closeAfter, func() { f.relays.with(func() { f.relays.connections = 0 }) }).Stop()
				began := time.Now()
				f.setDesired("db", 0)
				f.eventually(test.before, "drained", func() bool { return f.inState(db, autoscaling.Terminating) == 0 })
				f.wantNames(0, "db[]")
				if took := time.Since(began); took < test.least {
					t.Errorf("the drain took only %s", took)
				}
			})
		})
	}
}

func TestUnhealthyInstanceIsATargetOnlyWithoutAHealthyOne(t *testing.T) {
	tier.Long(t)
	testNames(t, func(t *testing.T, f namesFixture) {
		db, _ := f.withClients(2, func(s *autoscaling.GroupSpec) {
			s.Suspended = []autoscaling.Process{autoscaling.ProcessReplaceUnhealthy, autoscaling.ProcessLoadBalancer}
		})
		all := f.instances(db)
		mark := func(i *autoscaling.Instance) {
			f.must(func(tx *fsm.Tx) error {
				c := *tx.Instance(db, i.ID)
				c.Health = autoscaling.HealthUnhealthy
				c.SetUnhealthy(autoscaling.SourceReport, "reported", tx.Now())
				tx.PutInstance(&c)
				return nil
			})
		}
		mark(all[0])
		f.wantNames(time.Second, leadsTo("db", all[1]))
		mark(all[1])
		f.wantNames(time.Second, leadsTo("db", all...))
	})
}

func TestNamesAreAddedMovedAndRemoved(t *testing.T) {
	tier.Long(t)
	testNames(t, func(t *testing.T, f namesFixture) {
		a, b := f.group("a", 2, nil), f.group("b", 2, nil)
		f.serving(5*time.Second, a, 2)
		f.serving(5*time.Second, b, 2)
		f.update(a, withNames("db", "Old_name"))
		f.wantNames(time.Second, leadsTo("Old_name", f.instances(a)...)+" "+leadsTo("db", f.instances(a)...))
		if found := f.finding(explain.KindNamesNotResolved); !strings.Contains(found.Command, "group refresh") {
			t.Errorf("finding: %+v", found)
		}
		f.update(a, withNames())
		f.update(b, withNames("db"))
		f.wantNames(time.Second, leadsTo("db", f.instances(b)...))
		f.refresh("a")
		f.refresh("b")
		time.Sleep(5 * time.Minute)
		if found := f.finding(explain.KindNamesNotResolved); found.Kind != "" {
			t.Errorf("after the refreshes: %+v", found)
		}
		f.update(b, withNames())
		f.wantNames(time.Second, "")
		if i := f.instances(b)[0]; i.Naming != nil {
			t.Errorf("%s keeps %+v", i.ID, i.Naming)
		}
	})
}

func TestRelaysLeaveAHostWithItsLastContainer(t *testing.T) {
	tier.Long(t)
	testNames(t, func(t *testing.T, f namesFixture) {
		f.withClients(0, nil)
		f.setDesired("web", 0)
		f.wantNames(relayLinger/2, "db[]")
		f.wantNames(relayLinger, "")
	})
}

func TestJobOfANamedGroupIsAClient(t *testing.T) {
	tier.Long(t)
	testNames(t, func(t *testing.T, f namesFixture) {
		f.group("db", 0, withNames("db"))
		var job *autoscaling.Instance
		f.must(func(tx *fsm.Tx) (err error) {
			job, err = f.ops.RunJob(tx, control.RunJobRequest{
				Group: control.GroupName{Namespace: "default", ID: "db"},
				Spec:  autoscaling.JobSpec{Command: []string{"sleep", "60"}, Timeout: time.Hour},
			})
			return err
		})
		time.Sleep(5 * time.Second)
		spec := f.relays.specOf(job.ID)
		if got := f.relays.on(job.Host); spec == nil || spec.Own != nil || got != "db[]" {
			t.Errorf("the job has %+v, its host %q", spec, got)
		}
	})
}

func TestWarmInstanceIsNoTargetAndIsNotFrozenWithConnections(t *testing.T) {
	tier.Long(t)
	testNames(t, func(t *testing.T, f namesFixture) {
		db, _ := f.withClients(0, func(s *autoscaling.GroupSpec) { warmPool(1, true)(s); s.Max = 1 })
		f.waitForPool(db, 0, 1)
		f.wantNames(time.Second, "db[]")
		f.setDesired("db", 1)
		i := f.serving(3*time.Second, db, 1)[0]
		f.wantNames(0, leadsTo("db", i))
		f.setDesired("db", 0)
		f.wantNames(3*time.Second, "db[]")
		if now := f.View().Instance(db, i.ID); now.State != autoscaling.Warmed {
			t.Fatalf("without connections, it is %s", now.State)
		}
		f.setDesired("db", 1)
		f.serving(3*time.Second, db, 1)
		f.relays.with(func() { f.relays.connections = 1 })
		f.setDesired("db", 0)
		time.Sleep(2 * nameDrainTimeout)
		if now := f.View().Instance(db, i.ID); now.State != autoscaling.Terminated {
			t.Errorf("with connections, it is %s", now.State)
		}
	})
}

func TestInstanceOnStandbyIsNoTarget(t *testing.T) {
	tier.Long(t)
	testNames(t, func(t *testing.T, f namesFixture) {
		db, _ := f.withClients(2, nil)
		all := f.instances(db)
		group, ids := control.GroupName{Namespace: "default", ID: "db"}, []string{string(all[0].ID)}
		f.must(func(tx *fsm.Tx) error {
			_, err := f.ops.EnterStandby(tx, control.EnterStandbyRequest{Group: group, Instances: ids, Decrement: true})
			return err
		})
		f.eventually(2*time.Second, "on standby", func() bool { return f.inState(db, autoscaling.Standby) == 1 })
		f.wantNames(0, leadsTo("db", all[1]))
		f.must(func(tx *fsm.Tx) error {
			_, err := f.ops.ExitStandby(tx, control.ExitStandbyRequest{Group: group, Instances: ids})
			return err
		})
		f.serving(2*time.Second, db, 2)
		f.wantNames(0, leadsTo("db", all...))
	})
}

func TestDrainedHostLosesItsRelaysWithoutDelay(t *testing.T) {
	tier.Long(t)
	testNames(t, func(t *testing.T, f namesFixture) {
		_, web := f.withClients(0, nil)
		f.must(func(tx *fsm.Tx) error {
			name := control.HostName{Provider: "sim", ID: "h2"}
			_, err := f.ops.DrainHost(tx, control.DrainHostRequest{HostRequest: control.HostRequest{Name: name}})
			return err
		})
		keeper := f.scheduler.current.Load().names
		if !keeper.hasRelays("sim", "h2") {
			t.Error("h2 could be deleted with its relays")
		}
		f.eventually(time.Minute, "h2 is empty", func() bool { return len(f.on(web, "h2")) == 0 })
		time.Sleep(time.Second)
		if got := f.relays.on("h2"); got != "" || keeper.hasRelays("sim", "h2") {
			t.Errorf("h2 has %q", got)
		}
	})
}

func TestNameWithoutTargetIsReportedOnlyIfItIsNeeded(t *testing.T) {
	tier.Long(t)
	testNames(t, func(t *testing.T, f namesFixture) {
		f.withClients(0, nil)
		time.Sleep(5 * time.Minute)
		if found := f.finding(explain.KindNameWithoutTarget); found.Kind != "" {
			t.Errorf("nobody needs it: %+v", found)
		}
		f.editApp(func(t *autoscaling.Template) { t.Env = map[string]string{"URL": "postgres://db/shop"} })
		if got := f.finding(explain.KindNameWithoutTarget).Problem; !strings.Contains(got, "no instance is in service") {
			t.Errorf("finding: %q", got)
		}
	})
}

func TestDeployFailsIfNewInstancesNeverAccept(t *testing.T) {
	tier.Long(t)
	testNames(t, func(t *testing.T, f namesFixture) {
		db, _ := f.withClients(2, func(s *autoscaling.GroupSpec) { s.LaunchTimeout = 30 * time.Second })
		old := f.instances(db)
		f.relays.listenOnlyWhereAccepted()
		f.refresh("db")
		f.wantNames(35*time.Second, leadsTo("db", old...))
		failed := slices.Collect(f.View().FinalInstances(db))
		if len(failed) == 0 || !strings.Contains(failed[0].Failure().String(), "accepts connections yet (tried: 5432)") {
			t.Errorf("no launch has failed for its port:\n%s", f.dump())
		}
	})
}
