package scheduler

import (
	"cmp"
	"fmt"
	"maps"
	"math/rand/v2"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/compute/cloud"
	"github.com/asctl/as/internal/sys/bubble"
	"github.com/asctl/as/test/tier"
)

// cloudFixture has the group "web" on a memoryCloud.
type cloudFixture struct {
	*fixture
	*memoryCloud
	web autoscaling.UID
}

func onCloud(t *testing.T, c *memoryCloud, size int32, test func(*testing.T, cloudFixture)) {
	bubble.Test(t, func(t *testing.T) {
		c.requests = map[string]int{}
		f := cloudFixture{fixture: newFixture(t, options{quick: size > 10}), memoryCloud: c}
		f.must(func(tx *fsm.Tx) error {
			types := []autoscaling.InstanceType{{Type: "small", Weight: 1}, {Type: "large", Weight: 1}}
			_, _, err := f.ops.CreateConfiguration(tx, control.CreateConfigurationRequest{
				Namespace: "default", NewMeta: control.NewMeta{ID: "app"},
				Template: autoscaling.Template{Provider: "sim", Ports: []int32{8080}, InstanceTypes: types},
			})
			return err
		})
		f.failOver()
		defer f.resign()
		f.web = f.group("web", size, nil)
		test(t, f)
	})
}

// failOver starts a term with a provider that remembers nothing.
func (f cloudFixture) failOver() {
	f.resign()
	d := providers.Dependencies{RecordedMachine: func(id string) string {
		if i := f.View().FindInstance(autoscaling.InstanceID(id)); i != nil {
			return i.MachineID
		}
		return ""
	}}
	connect := func(client *http.Client) (cloud.Platform, error) {
		f.client = client
		return cmp.Or[cloud.Platform](f.around, f.memoryCloud), nil
	}
	f.scheduler.Compute["sim"], _ = cloud.Open(cloud.Common{RequestsPerHour: 1200}, d, f.memoryCloud, connect)
	f.lead()
}

// settles waits until so many instances serve, and the servers are just theirs.
func (f cloudFixture) settles(within time.Duration, size int) {
	f.t.Helper()
	for deadline := time.Now().Add(within); ; time.Sleep(5 * time.Second) {
		want, got := map[string]string{}, map[string]string{}
		instances := f.instances(f.web)
		for _, i := range instances {
			want[i.MachineID] = strings.Join(i.Addresses, ",")
		}
		f.change(func() {
			for _, s := range f.servers {
				got[s.ID] = s.Addresses[0]
			}
		})
		serving := f.inState(f.web, autoscaling.InService)
		if serving == size && len(instances) == size && maps.Equal(got, want) {
			return
		}
		if time.Now().After(deadline) {
			f.resign()
			f.t.Fatalf("%d of %d serve, %d servers, requests %v\n%s", serving, size, len(got), f.requests, f.dump())
		}
	}
}

func (f cloudFixture) wantAtMost(request string, most int) {
	f.t.Helper()
	if n := f.count(request); n > most {
		f.t.Errorf("%d requests (%s), want at most %d", n, request, most)
	}
}

func (f cloudFixture) wantEvent(words string) {
	f.t.Helper()
	if story := f.story(0); !strings.Contains(story, words) {
		f.t.Errorf("no %q in\n%s", words, story)
	}
}

// copyServer adds the server "copy", which is like the first one but for its instance.
func (f cloudFixture) copyServer(instance autoscaling.InstanceID) {
	f.change(func() {
		s := *f.servers[0]
		s.ID, s.Labels = "copy", maps.Clone(s.Labels)
		s.Labels[cloud.InstanceLabel] = string(instance)
		f.servers = append(f.servers, &s)
	})
}

func hideAll() bool { return true }

func onEach(request string, fault cloudFault) func(string) cloudFault {
	return func(r string) cloudFault { return map[string]cloudFault{request: fault}[r] }
}

func soakSize(usual, soak int) int {
	if tier.In("simulations") {
		return soak
	}
	return usual
}

func TestCloudConvergesUnderRandomFaults(t *testing.T) {
	tier.Long(t, "simulations")
	first := uint64(0)
	if tier.In("simulations") {
		first = tier.FirstNewSeed()
	}
	for n := range uint64(soakSize(6, 60)) {
		seed := first + n
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			random, steps := rand.New(rand.NewPCG(seed, 1)), rand.New(rand.NewPCG(seed, 2))
			seconds := func(n int) time.Duration { return time.Duration(steps.IntN(n)) * time.Second }
			c := &memoryCloud{likeNova: seed%3 > 0, build: seconds(60), lag: seconds(20)}
			c.hides = func() bool { return random.IntN(3) == 0 }
			c.fault = func(request string) cloudFault {
				if request == "create" {
					return cloudFault(random.IntN(int(lateRequest) + 1))
				}
				return map[int]cloudFault{0: lostResponse}[random.IntN(8)]
			}
			onCloud(t, c, 4, func(t *testing.T, f cloudFixture) {
				for range 10 {
					switch time.Sleep(seconds(50)); steps.IntN(3) {
					case 0:
						f.failOver()
					case 1:
						f.change(f.deliverLate)
					default:
						f.setDesired("web", steps.Int32N(8))
					}
				}
				f.change(func() { f.fault, f.hides = nil, nil })
				f.setDesired("web", 3)
				f.settles(10*time.Minute, 3)
				f.setDesired("web", 0)
				f.settles(5*time.Minute, 0)
				f.change(f.deliverLate)
				f.settles(5*time.Minute, 0)
				for e := range f.View().Events(0) {
					if e.Type == autoscaling.EventMachineLost || e.Type == autoscaling.EventLaunchFailed {
						t.Error(line(e))
					}
				}
			})
		})
	}
}

func TestCloudCreateOfTenMinutesGoesOnAcrossLeaders(t *testing.T) {
	tier.Long(t)
	onCloud(t, &memoryCloud{build: 10 * time.Minute}, 2, func(_ *testing.T, f cloudFixture) {
		time.Sleep(5 * time.Minute)
		f.failOver()
		f.settles(7*time.Minute, 2)
		f.wantAtMost("create", 2)
	})
}

func TestCloudLaunchThatNeverEndsIsGivenUp(t *testing.T) {
	tier.Long(t)
	for words, c := range map[string]*memoryCloud{
		"still being created": {build: time.Hour},
		"still off":           {fault: onEach("start", ignoredRequest)},
	} {
		onCloud(t, c, 1, func(t *testing.T, f cloudFixture) {
			if time.Sleep(22 * time.Minute); f.count("delete") == 0 {
				t.Errorf("the server that is %s was not deleted", words)
			}
			f.wantEvent(words)
			f.wantAtMost("start", 15)
		})
	}
}

func TestCloudCreatesOnceDespiteWrongListings(t *testing.T) {
	tier.Long(t)
	for name, c := range map[string]*memoryCloud{
		"empty":   {likeNova: true, build: 5 * time.Minute, hides: hideAll},
		"lagging": {likeNova: true, lag: 9900 * time.Millisecond, fault: onEach("create", lostResponse)},
	} {
		t.Run(name, func(t *testing.T) {
			onCloud(t, c, 10, func(_ *testing.T, f cloudFixture) {
				f.settles(8*time.Minute, 10)
				f.wantAtMost("create", 10)
				f.wantAtMost("get", 110)
			})
		})
	}
}

func TestCloudCreatesFewExtrasWhileItSeesNothing(t *testing.T) {
	tier.Long(t)
	c := &memoryCloud{likeNova: true, hides: hideAll, fault: onEach("create", lostResponse)}
	onCloud(t, c, 1, func(_ *testing.T, f cloudFixture) {
		time.Sleep(9 * time.Minute)
		f.wantAtMost("create", 8)
		f.setDesired("web", 0)
		time.Sleep(2 * time.Minute)
		f.change(func() { f.hides = nil })
		f.settles(time.Minute, 0)
		time.Sleep(time.Minute)
		f.wantEvent("extra machine 1 removed")
	})
}

func TestCloudWastesNoRequestsBeyondItsBudget(t *testing.T) {
	tier.Long(t, "simulations")
	size := soakSize(100, 500)
	onCloud(t, &memoryCloud{build: 20 * time.Second}, int32(size), func(t *testing.T, f cloudFixture) {
		began := time.Now()
		f.settles(time.Duration(size)*40*time.Second, size)
		t.Log("launched after", time.Since(began), "with requests:", f.count("all"))
		f.wantAtMost("create", size)
		f.wantAtMost("all", f.count("list")+5*size)
		f.setDesired("web", 0)
		f.settles(time.Duration(size)*time.Minute, 0)
		t.Log("deleted after", time.Since(began), "with requests:", f.count("all"))
		f.wantAtMost("all", 300+int(900*time.Since(began).Hours()))
		f.wantAtMost("list", int(600*time.Since(began).Hours()))
	})
}

func TestCloudDeletesBeforeItLaunches(t *testing.T) {
	tier.Long(t)
	onCloud(t, &memoryCloud{}, 11, func(t *testing.T, f cloudFixture) {
		f.settles(time.Minute, 11)
		f.group("big", 150, nil)
		time.Sleep(time.Minute)
		f.setDesired("web", 0)
		if time.Sleep(7 * time.Minute); f.count("delete") != 11 {
			t.Errorf("%d deletes", f.count("delete"))
		}
	})
}

func TestCloudFallsBackToAnotherTypeInTheZone(t *testing.T) {
	tier.Long(t)
	onCloud(t, &memoryCloud{likeNova: true, soldOut: "small"}, 2, func(t *testing.T, f cloudFixture) {
		f.settles(time.Minute, 2)
		f.wantAtMost("create", 4)
		if held := f.View().Group(f.web).Backoffs; len(held) != 1 || held[0].Type != "small" {
			t.Errorf("backoffs %v", held)
		}
	})
}

func TestCloudReplacesAMachineThatIsPoweredOff(t *testing.T) {
	tier.Long(t)
	onCloud(t, &memoryCloud{}, 2, func(t *testing.T, f cloudFixture) {
		f.settles(time.Minute, 2)
		f.change(func() { f.servers[0].State = cloud.Off })
		wantReplaced(t, f.fixture, f.web, 2*time.Minute, 1)
		f.settles(0, 2)
		f.wantEvent("powered off")
	})
}

func TestCloudShowsAnExtraThatItCannotDelete(t *testing.T) {
	tier.Long(t)
	onCloud(t, &memoryCloud{fault: onEach("delete", refusedRequest)}, 1, func(t *testing.T, f cloudFixture) {
		f.settles(time.Minute, 1)
		f.copyServer(f.instances(f.web)[0].ID)
		if time.Sleep(20 * time.Minute); f.View().OrphanedMachine("sim", "copy") == nil {
			t.Error("the extra machine is not recorded")
		}
		f.wantEvent("the server is protected")
		f.wantAtMost("delete", 10)
		f.change(func() { f.servers = f.servers[:1] })
		if time.Sleep(6 * time.Minute); f.View().OrphanedMachine("sim", "copy") != nil {
			t.Error("the record outlives the machine")
		}
		f.settles(0, 1)
	})
}

func TestCloudKeepsOrphansAndStandInsThatAListingOmits(t *testing.T) {
	tier.Long(t)
	onCloud(t, &memoryCloud{}, 1, func(t *testing.T, f cloudFixture) {
		f.settles(time.Minute, 1)
		f.copyServer("i-unknown")
		f.change(func() { f.build = time.Hour })
		f.setDesired("web", 2)
		f.must(func(tx *fsm.Tx) error {
			tx.ChangeGroup(f.web, func(g *autoscaling.Group) bool {
				g.StandIns = []autoscaling.StandIn{{Instance: "i-unknown", Provider: "sim", MachineID: "copy"}}
				return true
			})
			return nil
		})
		f.failOver()
		time.Sleep(30 * time.Second)
		want := func(n int) {
			time.Sleep(time.Minute)
			orphans, standIns := slices.Collect(f.View().Orphans()), f.View().Group(f.web).StandIns
			if len(orphans) != n || len(standIns) != n {
				t.Errorf("%d orphans and %d stand-ins, want %d", len(orphans), len(standIns), n)
			}
		}
		f.change(func() { f.hides = hideAll })
		want(1)
		f.change(func() { f.hides = nil })
		want(0)
	})
}

func TestCloudRestoreConfirmsLosses(t *testing.T) {
	tier.Long(t)
	onCloud(t, &memoryCloud{}, 2, func(t *testing.T, f cloudFixture) {
		f.settles(time.Minute, 2)
		f.resign()
		wantGone := func(n int) {
			listed := f.scheduler.ListHeld(t.Context(), f.View())
			if gone := listed.Compare(f.View().Reader)[0].Gone; len(gone) != n {
				t.Errorf("gone: %v, want %d", gone, n)
			}
		}
		f.hides = hideAll
		wantGone(0)
		f.hides, f.servers = nil, f.servers[:1]
		wantGone(1)
	})
}

func TestCloudExclusiveGroupWaitsForAMachineThatStarts(t *testing.T) {
	tier.Long(t)
	onCloud(t, &memoryCloud{}, 1, func(_ *testing.T, f cloudFixture) {
		f.settles(time.Minute, 1)
		f.copyServer("i-unknown")
		f.change(func() { f.servers[1].State, f.servers[1].Labels["as.group"] = cloud.Starting, "db" })
		f.group("db", 1, func(s *autoscaling.GroupSpec) { s.Max, s.Exclusive = 1, true })
		time.Sleep(30 * time.Second)
		f.wantAtMost("create", 1)
	})
}

func TestCloudLaunchOutlivesTheServerThatItWaitedFor(t *testing.T) {
	tier.Long(t)
	onCloud(t, &memoryCloud{likeNova: true, build: time.Hour}, 1, func(_ *testing.T, f cloudFixture) {
		time.Sleep(5 * time.Second)
		f.copyServer(f.instances(f.web)[0].ID)
		f.change(func() { f.servers[1].State = cloud.Off })
		f.settles(2*time.Minute, 1)
		f.wantAtMost("create", 1)
	})
}
