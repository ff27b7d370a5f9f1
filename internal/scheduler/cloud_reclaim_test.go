package scheduler

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/explain"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers/compute/cloud"
	"github.com/asctl/as/internal/sys/bubble"
	"github.com/asctl/as/test/tier"
)

// askForRemoval removes an instance of the group "web", by a deadline as the instance itself does, or as an operator does.
func (f *fixture) askForRemoval(id autoscaling.InstanceID, bySelf bool) {
	req := control.RemoveInstancesRequest{Group: webName, Instances: []string{string(id)}, BySelf: bySelf}
	if bySelf {
		req.Within = new(20 * time.Second)
	}
	f.must(func(tx *fsm.Tx) error {
		_, err := f.ops.RemoveInstances(tx, req)
		return err
	})
}

// dropServer deletes the instance's server behind the back of AS.
func (f cloudFixture) dropServer(i *autoscaling.Instance) {
	f.change(func() {
		f.servers = slices.DeleteFunc(f.servers, func(s *cloud.Server) bool { return s.ID == i.MachineID })
	})
}

// endEach calls end once for each instance that is so and has served for that long, until the time has passed.
func (f cloudFixture) endEach(during, after time.Duration, so func(*autoscaling.Instance) bool, end func(cloudFixture, *autoscaling.Instance)) {
	ended := map[autoscaling.InstanceID]bool{}
	for until := time.Now().Add(during); time.Now().Before(until); time.Sleep(5 * time.Second) {
		for _, i := range f.instances(f.web) {
			if i.State == autoscaling.InService && so(i) && f.Now().Sub(i.StateTime) >= after && !ended[i.ID] {
				ended[i.ID] = true
				end(f, i)
			}
		}
	}
}

func isSmall(i *autoscaling.Instance) bool { return i.InstanceType == "small" }

func TestTypeThatKeepsVanishingGoesLast(t *testing.T) {
	tier.Long(t)
	for name, end := range map[string]func(cloudFixture, *autoscaling.Instance){
		"lost":   cloudFixture.dropServer,
		"notice": func(f cloudFixture, i *autoscaling.Instance) { f.askForRemoval(i.ID, true) },
		"a check is quicker than the listing": func(f cloudFixture, i *autoscaling.Instance) {
			f.dropServer(i)
			f.must(func(tx *fsm.Tx) error {
				tx.ChangeInstance(f.web, i.ID, func(i *autoscaling.Instance) bool {
					i.Health = autoscaling.HealthUnhealthy
					i.SetUnhealthy(autoscaling.SourceProbe, "no answer", tx.Now())
					return true
				})
				return nil
			})
			f.askForRemoval(i.ID, false)
		},
	} {
		t.Run(name, func(t *testing.T) {
			c := newDifficultCloud(&memoryCloud{likeNova: true}, 10*time.Second)
			onCloud(t, c.memoryCloud, 3, func(t *testing.T, f cloudFixture) {
				f.endEach(8*time.Minute, 20*time.Second, isSmall, end)
				f.settles(0, 3)
				// Two waves, and the one that lasts. A successor that is launched before the loss is known is no new wave.
				f.wantAtMost("create", map[bool]int{true: 9, false: 15}[name == "lost" || name == "notice"])
				if slices.ContainsFunc(f.instances(f.web), isSmall) {
					t.Fatalf("the first type is still in use\n%s", f.dump())
				}
				said := fmt.Sprint(explain.Group(f.View().Reader, f.View().Group(f.web), f.Now()).Statements)
				if !strings.Contains(said, "for type small goes last until") {
					t.Errorf("explain says %s", said)
				}
				f.wantFindings(explain.KindMachinesReclaimed, 0)

				time.Sleep(autoscaling.WaveMemory)
				f.setDesired("web", 4)
				f.settles(2*time.Minute, 4)
				if !slices.ContainsFunc(f.instances(f.web), isSmall) {
					t.Error("the first type is not tried again")
				}
			})
		})
	}
}

func TestOtherEndsDemoteNoType(t *testing.T) {
	tier.Long(t)
	for name, c := range map[string]struct {
		after time.Duration
		end   func(cloudFixture, *autoscaling.Instance)
	}{
		"a late loss": {11 * time.Minute, cloudFixture.dropServer},
		"a removal":   {time.Minute, func(f cloudFixture, i *autoscaling.Instance) { f.askForRemoval(i.ID, false) }},
		"a power-off": {time.Minute, func(f cloudFixture, _ *autoscaling.Instance) { f.change(func() { f.servers[0].State = cloud.Off }) }},
	} {
		t.Run(name, func(t *testing.T) {
			onCloud(t, &memoryCloud{}, 1, func(t *testing.T, f cloudFixture) {
				f.endEach(2*c.after+5*time.Minute, c.after, isSmall, c.end)
				if reclaims := f.View().Group(f.web).Reclaims; len(reclaims) > 0 || f.count("create") < 3 {
					t.Errorf("%d servers, and reclaims %v", f.count("create"), reclaims)
				}
			})
		})
	}
}

func TestDemotedTypeIsLaunchedIfNoOtherCanBe(t *testing.T) {
	tier.Long(t)
	onCloud(t, &memoryCloud{likeNova: true, soldOut: "large"}, 1, func(_ *testing.T, f cloudFixture) {
		f.endEach(3*time.Minute, 20*time.Second, isSmall, cloudFixture.dropServer)
		f.settles(2*time.Minute, 1)
		f.wantEvent("for type large")
	})
}

func TestCloudThatTakesAllTypesBackIsAFinding(t *testing.T) {
	tier.Long(t)
	onCloud(t, &memoryCloud{likeNova: true}, 1, func(_ *testing.T, f cloudFixture) {
		f.endEach(20*time.Minute, 20*time.Second, func(*autoscaling.Instance) bool { return true }, cloudFixture.dropServer)
		f.wantFindings(explain.KindMachinesReclaimed, 2)
		f.wantAtMost("create", 12)
	})
}

func TestServerThatVanishedDuringAPauseIsReplacedAtTheResume(t *testing.T) {
	tier.Long(t)
	onCloud(t, &memoryCloud{}, 1, func(_ *testing.T, f cloudFixture) {
		f.settles(time.Minute, 1)
		f.must(func(tx *fsm.Tx) error {
			_, err := f.ops.PauseGroup(tx, control.GroupRequest{Name: webName})
			return err
		})
		f.dropServer(f.instances(f.web)[0])
		f.eventually(10*time.Minute, "the loss is known", func() bool { return f.instances(f.web)[0].Stopped })
		f.must(func(tx *fsm.Tx) error {
			_, err := f.ops.ResumeGroup(tx, control.GroupRequest{Name: webName})
			return err
		})
		f.settles(time.Minute, 1)
	})
}

func TestWarmPoolWhoseMachinesAreRemovedIsFilledEverMoreSlowly(t *testing.T) {
	tier.Long(t)
	for name, bySelf := range map[string]bool{"by themselves": true, "by an operator": false} {
		t.Run(name, func(t *testing.T) {
			bubble.Test(t, func(t *testing.T) {
				w := newFixture(t, options{})
				w.configure()
				w.lead()
				defer w.resign()
				web := w.group("web", 1, warmPool(1, false))
				removed := 0
				for until := time.Now().Add(15 * time.Minute); time.Now().Before(until); time.Sleep(time.Second) {
					for _, i := range w.instances(web) {
						if i.State == autoscaling.Warmed {
							w.askForRemoval(i.ID, bySelf)
							removed++
						}
					}
				}
				if removed < 3 || removed > 9 {
					t.Errorf("%d machines were launched for the pool in 15 minutes", removed)
				}
				isIt := func(f explain.Finding) bool {
					return strings.Contains(f.Problem+f.Cause, "a request has removed new machines")
				}
				if findings := explain.Findings(w.View().Reader, "", w.Now()); !slices.ContainsFunc(findings, isIt) {
					t.Errorf("findings %+v", findings)
				}
			})
		})
	}
}
