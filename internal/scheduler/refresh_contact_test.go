package scheduler

import (
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/sys/bubble"
	"github.com/asctl/as/test/tier"
)

// bakeNewVersion deploys a version to the group "web", which has one instance, and returns early in the bake time.
func (f *fixture) bakeNewVersion(web autoscaling.UID) {
	f.t.Helper()
	f.eventually(5*time.Minute, "one serves", func() bool { return f.inState(web, autoscaling.InService) == 1 })
	f.editApp(func(t *autoscaling.Template) { t.UserData = "#cloud-config" })
	f.must(func(tx *fsm.Tx) error {
		_, err := f.ops.RefreshGroup(tx, control.RefreshGroupRequest{Name: webGroup})
		return err
	})
	f.eventually(5*time.Minute, "it bakes", func() bool { return f.View().Group(web).Refresh.Is(autoscaling.RefreshBaking) })
}

// wantRefreshAfter fails the test unless the group's refresh has the state after that time.
func (f *fixture) wantRefreshAfter(wait time.Duration, g autoscaling.UID, want autoscaling.RefreshState) {
	f.t.Helper()
	time.Sleep(wait)
	if got := f.View().Group(g).Refresh.State; got != want {
		f.t.Fatalf("the refresh is %s, want %s\n%s", got, want, f.dump())
	}
}

func TestBakeTimeDoesNotEndWhileTheCloudHidesItsMachine(t *testing.T) {
	tier.Long(t)
	for name, hide := range map[string]func(*memoryCloud){
		"listings fail": func(c *memoryCloud) { c.fault = func(string) cloudFault { return lostResponse } },
		"they omit it":  func(c *memoryCloud) { c.hides = func() bool { return true } },
	} {
		t.Run(name, func(t *testing.T) {
			onCloud(t, &memoryCloud{}, 1, func(_ *testing.T, f cloudFixture) {
				f.bakeNewVersion(f.web)
				f.change(func() { hide(f.memoryCloud) })
				f.wantRefreshAfter(2*time.Minute, f.web, autoscaling.RefreshBaking)
				f.change(func() {
					f.fault = nil
					f.hides = nil
				})
				f.wantRefreshAfter(time.Minute, f.web, autoscaling.RefreshSuccessful)
			})
		})
	}
}

func TestBakeTimeEndsOnASilentHostOnlyIfItsInstancePassesACheck(t *testing.T) {
	tier.Long(t)
	for name, test := range map[string]struct {
		change func(*autoscaling.GroupSpec)
		after  time.Duration
		want   autoscaling.RefreshState
	}{
		"without a check":      {nil, 2 * time.Minute, autoscaling.RefreshBaking},
		"with a check, early":  {withPoolAndList, 9 * time.Minute, autoscaling.RefreshBaking},
		"with a check, at end": {withPoolAndList, 12 * time.Minute, autoscaling.RefreshSuccessful},
	} {
		t.Run(name, func(t *testing.T) {
			bubble.Test(t, func(t *testing.T) {
				cloud := cloudWithHosts(t, simHosts{"h1": {Zone: "default", Instances: 9}})
				f := hostedBy(t, cloud)
				f.editApp(func(t *autoscaling.Template) { t.Ports = []int32{8080} })
				f.lead()
				defer f.resign()
				web := f.group("web", 1, test.change)
				f.bakeNewVersion(web)
				cloud.SwitchOff("h1", true)
				f.wantRefreshAfter(test.after, web, test.want)
				cloud.SwitchOff("h1", false)
				f.wantRefreshAfter(time.Minute, web, autoscaling.RefreshSuccessful)
			})
		})
	}
}

func TestBakeTimeEndsAlthoughNoInstanceLivesAsLong(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		f := hostedBy(t, cloudWithHosts(t, simHosts{"h1": {Zone: "default", Instances: 9}}))
		f.lead()
		defer f.resign()
		web := f.group("web", 1, func(s *autoscaling.GroupSpec) {
			s.MaxInstanceLifetime = 3 * time.Minute
			s.Rollout = new(autoscaling.DefaultRollout())
			s.Rollout.BakeTime = 5 * time.Minute
		})
		f.bakeNewVersion(web)
		f.wantRefreshAfter(10*time.Minute, web, autoscaling.RefreshSuccessful)
	})
}

func withBakeTime(d time.Duration) func(*autoscaling.GroupSpec) {
	return func(s *autoscaling.GroupSpec) {
		s.Rollout = new(autoscaling.DefaultRollout())
		s.Rollout.BakeTime = d
	}
}

func TestBakeTimeEndsInAGroupThatKeepsScaling(t *testing.T) {
	tier.Long(t)
	for name, test := range map[string]struct{ pause, within time.Duration }{
		"a few instances last the watch": {4 * time.Minute, 15 * time.Minute},
		"none does":                      {3 * time.Minute, 75 * time.Minute},
	} {
		t.Run(name, func(t *testing.T) {
			bubble.Test(t, func(t *testing.T) {
				f := hostedBy(t, cloudWithHosts(t, simHosts{"h1": {Zone: "default", Instances: 9}}))
				f.lead()
				defer f.resign()
				web := f.group("web", 1, withBakeTime(10*time.Minute))
				f.bakeNewVersion(web)
				for end := time.Now().Add(test.within); time.Now().Before(end); {
					f.setDesired("web", 3)
					time.Sleep(test.pause)
					f.setDesired("web", 1)
					time.Sleep(test.pause)
				}
				f.wantRefreshAfter(0, web, autoscaling.RefreshSuccessful)
			})
		})
	}
}
