package upkeep_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/versions"
	"github.com/asctl/as/internal/core/control/controltest/story"
)

func withWarmPool(t *testing.T, group string) deployment {
	return deployment{story.Run("configuration web ports=80 image=v1",
		"group web min=0 max=10 configuration=web pools=edge/web cooldown=0s "+group, "drive"), t}
}

// wantPool checks the instances in service and WARMED, the instances that the group ever had, and the pool's condition.
func (d deployment) wantPool(want string) {
	d.t.Helper()
	g := d.Group("web")
	c := d.View().Counts(g.UID)
	ever := c.Live + c.ByState[autoscaling.Terminated]
	got := fmt.Sprintf("%d serve, %d warmed, %d ever", c.ByState[autoscaling.InService], c.ByState[autoscaling.Warmed], ever)
	for _, is := range g.Conditions {
		got += " " + is.Reason
	}
	if got != want {
		d.t.Fatalf("got %q, want %q", got, want)
	}
}

func TestWarmPoolFollowsItsSizeAndMaxSize(t *testing.T) {
	d := withWarmPool(t, "desired=2 warm=3 zones=a,b")
	d.wantPool("2 serve, 3 warmed, 5 ever")
	d.run("set-desired web 4")
	d.wantPool("4 serve, 3 warmed, 7 ever") // and the zones are even
	d.run("update web max=5")
	d.wantPool("4 serve, 1 warmed, 7 ever")
	d.run("update web warm=3 park=SAVED")
	d.wantPool("4 serve, 1 warmed, 8 ever")
	d.run("update web warm=0")
	d.wantPool("4 serve, 0 warmed, 8 ever")
}

func TestConvergenceResumesAndCreatesInOneActivity(t *testing.T) {
	d := withWarmPool(t, "desired=0 warm=1")
	d.ExecAll("pause web; update web desired=3; resume web; expire")
	if c := d.View().Counts(d.Group("web").UID); c.Counted != 3 || c.Live != 3 {
		t.Errorf("after one pass: %+v", c)
	}
}

func TestActivitiesListResumedAndReusedInstancesOnce(t *testing.T) {
	d := withWarmPool(t, "desired=0 max=3 warm=2 reuse")
	d.run("advance 1h; set-desired web 3")
	d.run("advance 1h; set-desired web 0")
	d.run("advance 1h; set-desired web 1")
	for id, want := range []int{2, 3, 3, 1} {
		a := d.View().Activity(autoscaling.ActivityID(id + 1))
		if a.Status != autoscaling.ActivitySuccessful || len(a.Outcomes) != want {
			t.Errorf("activity %d is %s with %+v", a.ID, a.Status, a.Outcomes)
		}
		for _, o := range a.Outcomes {
			if o.Status != autoscaling.OutcomeSuccessful || o.StartTime != a.StartTime {
				t.Errorf("activity %d: %+v", a.ID, o)
			}
		}
	}
	if took := assess.LaunchTime(d.View().Reader, d.Group("web")); took > time.Minute {
		t.Errorf("the launch time %s includes the time in the pool", took)
	}
}

func TestFailingWarmPoolSlowsDownAndDelaysNoLaunch(t *testing.T) {
	d := withWarmPool(t, "desired=1")
	d.LaunchFails = func(i *autoscaling.Instance) string {
		if i.Warm {
			return "exit status 3"
		}
		return ""
	}
	d.run("update web warm=3")
	d.wantPool("1 serve, 0 warmed, 4 ever LAUNCHES_FAIL")
	d.run("set-desired web 2")
	d.wantPool("2 serve, 0 warmed, 5 ever LAUNCHES_FAIL")
	for range 360 {
		d.run("advance 10s")
	}
	if n := d.View().Counts(d.Group("web").UID).ByState[autoscaling.Terminated]; n < 8 || n > 20 {
		t.Errorf("%d launches failed in an hour", n)
	}
	d.run("mend; advance 10m")
	if c := d.View().Counts(d.Group("web").UID); c.ByState[autoscaling.Warmed] != 3 || len(d.Group("web").Conditions) > 0 {
		t.Errorf("the pool has not recovered: %+v", c)
	}
}

func TestWarmPoolWaitsForTheDeletionOfItsMachines(t *testing.T) {
	d := withWarmPool(t, "desired=0 warm=2 hooks=save TERMINATING")
	for n := range 5 {
		d.apply(fmt.Sprint("v", n+2))
	}
	d.wantPool("0 serve, 0 warmed, 4 ever")
	d.run("set-desired web 10")
	d.wantPool("10 serve, 0 warmed, 14 ever")
}

func TestWarmPoolDoesNotFeedACrashLoop(t *testing.T) {
	d := withWarmPool(t, "desired=1 warm=2")
	for range 600 {
		for i := range d.View().Instances(d.Group("web").UID) {
			if i.State == autoscaling.InService {
				d.Gone(i)
			}
		}
		d.run("advance 1s")
	}
	if n := d.View().Counts(d.Group("web").UID).ByState[autoscaling.Terminated]; n > 30 {
		t.Errorf("%d instances crashed in ten minutes", n)
	}
}

func TestModeThatTheProviderLacksIsRefusedOrBecomesACondition(t *testing.T) {
	d := withWarmPool(t, "desired=1 warm=2 reuse")
	d.Platform.Compute["plain"] = nil
	d.Platform.Parks["plain"] = []autoscaling.ParkMode{autoscaling.ParkStopped}
	d.run("update-configuration web ports=80 provider=plain")
	d.run("advance 1h; set-desired web 2")
	d.run("update web policies=NEWEST_INSTANCE; set-desired web 1")
	d.wantPool("1 serve, 0 warmed, 4 ever MODE_UNSUPPORTED")
	const want = "provider plain cannot park machines as SAVED; it has STOPPED"
	if got := d.Result("update web warm=2 park=SAVED"); !strings.HasPrefix(got, "INVALID_ARGUMENT") || !strings.Contains(got, want) {
		t.Errorf("the refusal is %q", got)
	}
	d.run("update web warm=2 park=STOPPED")
	d.wantPool("1 serve, 2 warmed, 6 ever")
}

func TestWarmPoolGivesItsQuotaToAnotherGroup(t *testing.T) {
	d := withWarmPool(t, "desired=1 warm=3")
	d.run("quotas instances=4; group api max=5 desired=2 configuration=web")
	d.run("advance 5s")
	d.wantPool("1 serve, 1 warmed, 4 ever QUOTA_REACHED")
	if c := d.View().Counts(d.Group("api").UID); c.Serving != 2 {
		t.Errorf("the other group has %+v", c)
	}
	d.run("set-desired web 2") // a resume needs no quota
	d.wantPool("2 serve, 0 warmed, 4 ever QUOTA_REACHED")
}

func TestRefreshReplacesThePoolAndGetsItsQuota(t *testing.T) {
	d := newDeployment(t, "desired=2 warm=2 min-healthy=100 max-healthy=150", nil)
	d.run("quotas instances=4")
	d.apply("v2")
	d.want("1 CANARY: 2×v1 1×v2, launches v1")
	if n := versions.OutdatedCount(d.View().Reader, d.Group("web")); n != 2 {
		t.Errorf("%d are outdated, with the pool", n)
	}
	d.run("advance 30s")
	d.run("advance 2m")
	d.want("1 SUCCESSFUL: 2×v2, launches v2")
	d.wantPool("2 serve, 2 warmed, 8 ever")
	d.run("advance 1s")
	d.wantReason(d.refresh(true, true), "")
	d.run("advance 2m")
	d.wantPool("2 serve, 2 warmed, 12 ever") // a refresh of all replaces the pool, too
}
