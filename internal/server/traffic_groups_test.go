package server

import (
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/cluster"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/core/control/controltest"
	"github.com/asctl/as/internal/core/control/controltest/story"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/sys/bubble"
)

func TestPoolsKnowTheirSleepingGroupsAlsoAfterARestartWithoutALeader(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		s := story.After("configuration web ports=80; group web min=0 max=5 configuration=web pools=edge/web")
		wantHolds := func(r *restarted, after time.Duration, want bool, when string) {
			t.Helper()
			time.Sleep(after)
			if _, holds := poolReports(r.edges)[0].Demand[string(s.Group("web").UID)]; holds != want {
				t.Errorf("%s: the pool holds requests: %t", when, holds)
			}
		}
		dir := t.TempDir()
		r := restart(t, dir, cluster.Start{Directory: "d", Number: 1}, s.Machine)
		r.caughtUp.Store(true)
		wantHolds(r, time.Second, false, "without scale_to_zero")
		s.MustDo(func(tx *fsm.Tx) error {
			_, err := s.Ops.UpdateGroup(tx, controltest.EditGroup(tx.Reader, control.GroupName{Namespace: "default", ID: "web"},
				func(g *autoscaling.GroupSpec) {
					g.ScaleToZero = &autoscaling.ScaleToZero{IdleTime: time.Minute, HoldTimeout: time.Minute}
				}))
			return err
		})
		wantHolds(r, time.Second, true, "asleep")
		r.stop()

		s.Exec("pause web")
		r = restart(t, dir, cluster.Start{Directory: "d", Number: 2}, s.Machine)
		wantHolds(r, time.Minute, true, "restarted")
		r.caughtUp.Store(true)
		wantHolds(r, time.Second, false, "paused")
		s.Exec("resume web")
		wantHolds(r, time.Second, true, "resumed")
		s.ExecAll("delete web; drive")
		time.Sleep(time.Second)
		if d := poolReports(r.edges)[0].Demand; d != nil {
			t.Errorf("deleted: %+v", d)
		}
	})
}

func TestPoolsKnowHostnamesAlsoAfterARestartWithoutALeader(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		s := story.After("configuration web ports=80; group web min=1 max=5 configuration=web pools=edge/web; drive")
		uid, dir := string(s.Group("web").UID), t.TempDir()
		want := func(r *restarted, host, path string) {
			t.Helper()
			time.Sleep(time.Minute)
			_, named := poolReports(r.edges)[0].Groups[uid]
			got := r.edges["edge"].Server.Targets("web")
			if named != (host != "") || len(got) != 1 || got[0].Group != uid || got[0].CheckHost != host || got[0].CheckPath != path {
				t.Errorf("has names: %t; targets %+v; want %s%s", named, got, host, path)
			}
		}
		r := restart(t, dir, cluster.Start{Directory: "d", Number: 1}, s.Machine)
		r.caughtUp.Store(true)
		want(r, "", "")
		s.MustDo(func(tx *fsm.Tx) error {
			_, err := s.Ops.UpdateGroup(tx, controltest.EditGroup(tx.Reader, control.GroupName{Namespace: "default", ID: "web"},
				func(g *autoscaling.GroupSpec) {
					g.Balancers = []autoscaling.BalancerRef{{Provider: "edge", Pool: "web", Weight: 1, Hostnames: []string{"shop.test"}, HealthPath: "/up"}}
				}))
			return err
		})
		want(r, "shop.test", "/up")
		r.stop()
		want(restart(t, dir, cluster.Start{Directory: "d", Number: 2}, fsm.NewMachine()), "shop.test", "/up")
	})
}
