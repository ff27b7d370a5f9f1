package scheduler

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/explain"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/test/tier"
)

var webName = control.GroupName{Namespace: "default", ID: "web"}

// findingsOf returns what doctor says of that kind.
func (f cloudFixture) findingsOf(kind string) []explain.Finding {
	problems := map[string][]string{"sim": f.scheduler.Compute["sim"].(providers.ProblemReporter).Problems()}
	all := slices.Concat(explain.Findings(f.View().Reader, "", f.Now()), explain.PlatformFindings(f.View().Reader, problems))
	return slices.DeleteFunc(all, func(found explain.Finding) bool { return found.Kind != kind })
}

func (f cloudFixture) wantFindings(kind string, n int) {
	f.t.Helper()
	if found := f.findingsOf(kind); len(found) != n {
		f.t.Errorf("findings %+v, want %d of kind %s\n%s", found, n, kind, f.dump())
	}
}

func (f cloudFixture) wantNoEvent(types ...autoscaling.EventType) {
	f.t.Helper()
	for e := range f.View().Events(0) {
		if slices.Contains(types, e.Type) {
			f.t.Error(line(e))
		}
	}
}

func TestLaggingCloudGetsEachServerOnce(t *testing.T) {
	tier.Long(t)
	for name, habit := range map[string]func(*difficultCloud){
		"create tells the id":  func(*difficultCloud) {},
		"create tells nothing": func(c *difficultCloud) { c.tellsNoID = true },
		"its answer is lost":   func(c *difficultCloud) { c.fault = onEach("create", lostResponse) },
	} {
		for leader, failsOver := range map[string]bool{"one leader": false, "two leaders": true} {
			t.Run(name+"/"+leader, func(t *testing.T) {
				c := newDifficultCloud(&memoryCloud{likeNova: true}, 45*time.Second)
				habit(c)
				onCloud(t, c.memoryCloud, 3, func(_ *testing.T, f cloudFixture) {
					time.Sleep(5 * time.Second)
					if failsOver {
						f.failOver()
					}
					f.settles(2*time.Minute, 3)
					f.setDesired("web", 0)
					f.settles(3*time.Minute, 0)
					time.Sleep(2 * time.Minute)
					f.wantAtMost("create", 3)
					f.wantNoEvent(autoscaling.EventLaunchFailed, autoscaling.EventMachineLost, autoscaling.EventOrphanFound)
				})
			})
		}
	}
}

func TestNewLeaderDoesNotWaitForItsOwnLaunches(t *testing.T) {
	tier.Long(t)
	c := newDifficultCloud(&memoryCloud{}, 2*time.Minute)
	c.age = func(string) time.Duration { return 0 }
	onCloud(t, c.memoryCloud, 0, func(_ *testing.T, f cloudFixture) {
		f.failOver()
		time.Sleep(time.Second)
		f.setDesired("web", 2)
		f.settles(40*time.Second, 2)
	})
}

func TestOldListingOfADeletedServerMakesNoOrphan(t *testing.T) {
	tier.Long(t)
	c := newDifficultCloud(&memoryCloud{likeNova: true}, 2*time.Minute)
	c.age = func(request string) time.Duration { return map[string]time.Duration{"list": 2 * time.Minute}[request] }
	onCloud(t, c.memoryCloud, 1, func(_ *testing.T, f cloudFixture) {
		time.Sleep(5 * time.Minute)
		f.setDesired("web", 0)
		f.settles(time.Minute, 0)
		time.Sleep(30 * time.Second)
		f.failOver()
		time.Sleep(3 * time.Minute)
		f.wantNoEvent(autoscaling.EventOrphanFound)
	})
}

func TestOnlyALastingDenialIsALoss(t *testing.T) {
	tier.Long(t)
	c := newDifficultCloud(&memoryCloud{likeNova: true}, 2*time.Minute)
	c.age = func(string) time.Duration { return 0 }
	onCloud(t, c.memoryCloud, 10, func(t *testing.T, f cloudFixture) {
		time.Sleep(5 * time.Minute)
		all, asked := f.servers, f.count("get")
		f.change(func() { f.servers = nil })
		f.eventually(2*time.Minute, "a denial", func() bool { return f.count("get") > asked })
		time.Sleep(15 * time.Second)
		f.change(func() { f.servers = all })
		time.Sleep(time.Minute)
		f.wantNoEvent(autoscaling.EventMachineLost)

		f.change(func() { f.servers = nil })
		time.Sleep(90 * time.Second)
		if n := strings.Count(f.story(0), string(autoscaling.EventMachineLost)); n != 10 {
			t.Errorf("%d of 10 machines count as lost", n)
		}
	})
}

func TestServersThatNeverAppearCountAgainstTheBound(t *testing.T) {
	tier.Long(t)
	c := newDifficultCloud(&memoryCloud{likeNova: true, hides: hideAll}, 10*time.Second)
	c.tellsNoID = true
	onCloud(t, c.memoryCloud, 10, func(t *testing.T, f cloudFixture) {
		g := f.View().Group(f.web)
		bound := int(g.Max + g.Surge())
		time.Sleep(40 * time.Minute)
		f.failOver()
		time.Sleep(20 * time.Minute)
		f.wantAtMost("create", bound)
		if found := f.findingsOf(explain.KindMachineUnlisted); len(found) == 0 || !strings.Contains(found[len(found)-1].Cause, "Server as-i-") {
			t.Fatalf("findings %+v\n%s", found, f.dump())
		}

		f.must(func(tx *fsm.Tx) error {
			_, err := f.ops.ResumeGroup(tx, control.GroupRequest{Name: webName})
			return err
		})
		time.Sleep(2 * time.Minute)
		if f.count("create") <= bound {
			t.Error("a resume lets nothing launch")
		}

		f.change(func() { f.hides = nil })
		f.settles(15*time.Minute, 10)
		f.wantFindings(explain.KindMachineUnlisted, 0)
	})
}

func TestUselessAnswersOfACloudAreFindings(t *testing.T) {
	tier.Long(t)
	for kind, fault := range map[string]func(string) cloudFault{
		explain.KindListingIncomplete:  nil,
		explain.KindMachineUnreachable: onEach("get", lostResponse),
	} {
		t.Run(kind, func(t *testing.T) {
			onCloud(t, &memoryCloud{}, 2, func(_ *testing.T, f cloudFixture) {
				f.settles(time.Minute, 2)
				f.change(func() {
					f.hides = hideAll
					f.fault = fault
				})
				time.Sleep(4 * time.Minute)
				f.wantFindings(kind, 0)
				time.Sleep(4 * time.Minute)
				f.wantFindings(kind, 1)
				f.change(func() { f.hides = nil })
				time.Sleep(time.Minute)
				f.wantFindings(kind, 0)
				f.settles(0, 2)
			})
		})
	}
}

func TestSlowDeletionOfAFailedServerKeepsItsCause(t *testing.T) {
	tier.Long(t)
	c := newDifficultCloud(&memoryCloud{likeNova: true, soldOut: "small"}, 2*time.Minute)
	onCloud(t, c.memoryCloud, 1, func(_ *testing.T, f cloudFixture) {
		f.settles(10*time.Minute, 1)
		f.wantAtMost("create", 2)
		f.wantAtMost("delete", 1)
	})
}
