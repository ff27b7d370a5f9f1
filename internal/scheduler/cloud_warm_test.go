package scheduler

import (
	"context"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/upkeep"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/compute/cloud"
	"github.com/asctl/as/internal/sys/bubble"
	"github.com/asctl/as/test/tier"
)

// resumingCloud is a memoryCloud that remembers that a server has run. Each resume gives it another address.
type resumingCloud struct {
	*memoryCloud
	resumes int
}

func (c *resumingCloud) Stop(ctx context.Context, s cloud.Server, _ bool) error {
	return c.at(ctx, "stop", s.ID, func(n int) {
		c.servers[n].State = cloud.Stopped
		c.servers[n].IsResumable = true
	})
}

func (c *resumingCloud) Resume(ctx context.Context, s cloud.Server) error {
	return c.at(ctx, "resume", s.ID, func(n int) {
		if c.servers[n].State == cloud.Stopped {
			c.resumes++
			c.servers[n].State = cloud.Running
			c.servers[n].Addresses = []string{fmt.Sprint("10.1.0.", c.resumes)}
		}
	})
}

// warmCloud has the group "web", whose only instance goes in and out of its warm pool.
type warmCloud struct {
	*fixture
	*resumingCloud
	web    autoscaling.UID
	isDead bool // the leader
}

func stoppedAndReused(s *autoscaling.GroupSpec) {
	reusedOnly(s)
	s.WarmPool.Mode = autoscaling.ParkStopped
}

func onWarmCloud(t *testing.T, test func(*testing.T, *warmCloud)) {
	bubble.Test(t, func(t *testing.T) {
		c := &resumingCloud{memoryCloud: &memoryCloud{requests: map[string]int{}, soldOut: "none"}}
		w := &warmCloud{fixture: newFixture(t, options{}), resumingCloud: c}
		w.configure()
		w.failOver()
		defer w.resign()
		w.web = w.group("web", 1, stoppedAndReused)
		w.reach(1)
		test(t, w)
	})
}

// failOver starts a term with a provider that remembers nothing.
func (w *warmCloud) failOver() {
	w.resign()
	d := providers.Dependencies{RecordedMachine: func(id string) string {
		if i := w.View().FindInstance(autoscaling.InstanceID(id)); i != nil {
			return i.MachineID
		}
		return ""
	}}
	w.cloud, _ = cloud.Open(cloud.Common{RequestsPerHour: 3600}, d, w.memoryCloud, func(client *http.Client) (cloud.Platform, error) {
		w.client = client
		return w.resumingCloud, nil
	})
	w.scheduler.Compute["sim"] = w.cloud
	w.lead()
}

// killLeaderIn has the leader die during its nth request from now. Its later ones have no effect.
func (w *warmCloud) killLeaderIn(n int, fault cloudFault) (hasDied func() bool) {
	w.change(func() {
		w.fault = func(string) cloudFault {
			if w.isDead {
				return lateRequest
			}
			n--
			w.isDead = n == 0
			return map[bool]cloudFault{true: fault}[w.isDead]
		}
	})
	return func() (has bool) {
		w.change(func() {
			has = n <= 0
			w.fault = nil
		})
		return has
	}
}

// pass lets a moment pass, and replaces a leader that has died.
func (w *warmCloud) pass() {
	time.Sleep(20 * time.Millisecond)
	var isDead bool
	w.change(func() { isDead = w.isDead })
	if isDead {
		w.resign()
		w.change(func() { w.isDead = false })
		w.failOver()
	}
}

func (w *warmCloud) allServers() (all []cloud.Server) {
	w.change(func() {
		for _, s := range w.servers {
			all = append(all, *s)
		}
	})
	return all
}

// reach waits until the instance serves or is parked. All the while, an instance in service must have a running server.
func (w *warmCloud) reach(desired int32) {
	w.t.Helper()
	want := map[int32]autoscaling.InstanceState{0: autoscaling.Warmed, 1: autoscaling.InService}[desired]
	for deadline := time.Now().Add(10 * time.Minute); w.inState(w.web, want) != 1; w.pass() {
		w.checkServing()
		if time.Now().After(deadline) {
			w.t.Fatalf("no instance is %s\n%s", want, w.dump())
		}
	}
	w.checkServing()
}

func (w *warmCloud) checkServing() {
	w.t.Helper()
	for _, i := range w.instances(w.web) {
		serves := func(s cloud.Server) bool {
			return s.ID == i.MachineID && s.State == cloud.Running && slices.Equal(s.Addresses, i.Addresses)
		}
		isKnownToHaveEnded := i.Stopped && !slices.Contains(w.balancer.members("web"), string(i.ID))
		if i.State == autoscaling.InService && !isKnownToHaveEnded && !slices.ContainsFunc(w.allServers(), serves) {
			w.t.Fatalf("%s is in service at %v, and the servers are %+v\n%s", i.ID, i.Addresses, w.allServers(), w.dump())
		}
	}
}

func TestCloudLosesItsLeaderDuringEachCallOfParkingAndResuming(t *testing.T) {
	tier.Long(t)
	for name, fault := range map[string]cloudFault{"lost": lateRequest, "done": lostResponse} {
		t.Run(name, func(t *testing.T) {
			onWarmCloud(t, func(t *testing.T, w *warmCloud) {
				deaths := 0
				for n, isFatal := 1, true; isFatal; n++ {
					isFatal = false
					for _, desired := range []int32{0, 1} {
						hasDied := w.killLeaderIn(n, fault)
						w.setDesired("web", desired)
						w.reach(desired)
						if hasDied() {
							isFatal = true
							deaths++
						}
						w.pass()
						time.Sleep(time.Minute)
						w.wantOnlyTheFirstServer(desired)
					}
				}
				if deaths < 10 {
					t.Errorf("only %d leaders have died", deaths)
				}
			})
		})
	}
}

func (w *warmCloud) wantOnlyTheFirstServer(desired int32) {
	w.t.Helper()
	w.waitForPool(w.web, int(desired), int(1-desired))
	all := w.allServers()
	if len(all) != 1 || w.count("create") != 1 {
		w.t.Fatalf("the servers are %+v\n%s", all, w.dump())
	}
	isParked := desired == 0
	if cloud.HasParkedLabel(all[0].Labels) != isParked || (all[0].State == cloud.Stopped) != isParked {
		w.t.Fatalf("at size %d, the server is %+v", desired, all[0])
	}
	var allowed, want []string
	w.lists.mu.Lock()
	defer w.lists.mu.Unlock()
	for _, e := range w.lists.entries["db"] {
		allowed = append(allowed, e.Address)
	}
	if !isParked {
		want = all[0].Addresses
	}
	if !slices.Equal(allowed, want) {
		w.t.Fatalf("the access list has %v, want %v", allowed, want)
	}
}

// warmMoment is the state together with the servers.
type warmMoment struct {
	name    string
	view    fsm.View
	servers []cloud.Server
}

// recordCycle parks and resumes the instance, and returns each moment at which it or its server has changed.
func (w *warmCloud) recordCycle() (moments []warmMoment) {
	for _, to := range []autoscaling.InstanceState{autoscaling.Warmed, autoscaling.InService} {
		for hasBegun := false; ; w.pass() {
			m := warmMoment{view: w.View(), servers: w.allServers()}
			i, s := w.instances(w.web)[0], m.servers[0]
			m.name = fmt.Sprint(i.State, " ", i.Step, ", ", s.State, ", labelled ", cloud.HasParkedLabel(s.Labels))
			if len(moments) == 0 || moments[len(moments)-1].name != m.name {
				moments = append(moments, m)
			}
			if i.State == to {
				break
			}
			if !hasBegun {
				w.setDesired("web", 1-w.View().Group(w.web).Desired)
				hasBegun = true
			}
		}
	}
	return moments
}

func TestCloudRestoredStateMeetsEachStageOfParkingAndResuming(t *testing.T) {
	tier.Long(t)
	onWarmCloud(t, func(t *testing.T, w *warmCloud) {
		moments := w.recordCycle()
		if len(moments) < 8 {
			t.Fatalf("only %d moments", len(moments))
		}
		for _, saved := range moments {
			for _, now := range moments {
				w.resign()
				w.servers = nil
				for _, s := range now.servers {
					s.Labels = maps.Clone(s.Labels)
					w.servers = append(w.servers, &s)
				}
				w.replace(upkeep.Restore(saved.view))
				w.replace(upkeep.ConfirmRestore(true, w.scheduler.ListHeld(t.Context(), w.View())))
				w.failOver()
				time.Sleep(time.Second) // for the balancer
				w.checkServing()
				w.setDesired("web", 1)
				w.eventually(15*time.Minute, saved.name+" meets "+now.name, func() bool {
					return w.inState(w.web, autoscaling.InService) == 1 && len(w.instances(w.web)) == 1 && len(w.allServers()) == 1
				})
				w.checkServing()
			}
		}
	})
}

func TestCloudReplacesAParkedMachineThatOthersStart(t *testing.T) {
	tier.Long(t)
	onWarmCloud(t, func(t *testing.T, w *warmCloud) {
		w.setDesired("web", 0)
		w.reach(0)
		w.change(func() { w.servers[0].State = cloud.Running })
		w.eventually(5*time.Minute, "it is deleted", func() bool { return w.count("delete") == 1 })
		if story := w.story(0); !strings.Contains(story, "its machine runs although it was parked") {
			t.Error(story)
		}
	})
}

func TestCloudTakesAParkedMachineOutOfServiceThatListingsOmit(t *testing.T) {
	tier.Long(t)
	onWarmCloud(t, func(_ *testing.T, w *warmCloud) {
		w.change(func() {
			s := w.servers[0]
			s.Labels = maps.Clone(s.Labels)
			s.Labels["as.parked"] = "true" // by a deposed leader
			s.State = cloud.Stopped
			s.IsResumable = true
			w.hides = hideAll
		})
		w.eventually(10*time.Minute, "it is replaced", func() bool { return w.count("create") == 2 })
	})
}
