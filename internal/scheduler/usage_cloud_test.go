package scheduler

import (
	"math"
	"testing"
	"time"

	"golang.org/x/time/rate"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/compute/hetzner"
	"github.com/asctl/as/internal/providers/hetznertest"
	"github.com/asctl/as/internal/sys/bubble"
	"github.com/asctl/as/test/tier"
)

var providerCPU = autoscaling.Metric{
	Source: autoscaling.MetricSourceProvider, Name: autoscaling.MetricCPU, Statistic: autoscaling.StatisticAverage,
}

// hetznerFixture has the group "web" on the fake, with the default budget. A point is the average of a minute.
type hetznerFixture struct {
	ruled
	api  *hetznertest.API
	busy map[int64]float64 // the percentage of each server, by second; guarded by api
}

func onHetzner(t *testing.T, size int32, test func(*testing.T, hetznerFixture)) {
	t.Setenv("FAKE_TOKEN", hetznertest.Token)
	bubble.Test(t, func(t *testing.T) {
		limits := hoursOfRules
		limits.UsageInterval = 2 * time.Second
		f := hetznerFixture{api: hetznertest.New(time.Second), busy: map[int64]float64{}}
		f.fixture = newFixture(t, options{quick: true, limits: limits})
		f.must(func(tx *fsm.Tx) error {
			types := []autoscaling.InstanceType{{Type: "cx23", Weight: 1}}
			_, _, err := f.ops.CreateConfiguration(tx, control.CreateConfigurationRequest{
				Namespace: "default", NewMeta: control.NewMeta{ID: "app"},
				Template: autoscaling.Template{Provider: "sim", Image: "debian-13", InstanceTypes: types},
			})
			return err
		})
		f.setCPU(f.average)
		f.failOver()
		defer f.resign()
		f.web = f.group("web", size, func(s *autoscaling.GroupSpec) {
			s.Min = 1
			s.Max = 200
			s.DefaultWarmup = time.Second
		})
		f.load(49*float64(size), 3*time.Minute)
		test(t, f)
	})
}

func (f hetznerFixture) average(s *hetznertest.Server, at time.Time) (sum float64) {
	for back := range int64(60) {
		sum += f.busy[at.Unix()-back-1]
	}
	return sum / 60 * float64(s.ServerType.Cores)
}

func (f hetznerFixture) setCPU(cpu func(*hetznertest.Server, time.Time) float64) {
	f.api.With(func(p *hetznertest.Project) { p.CPU = cpu })
}

// failOver starts a term with a provider that remembers nothing.
func (f hetznerFixture) failOver() {
	f.resign()
	var s hetzner.Settings
	s.SetDefaults()
	s.Endpoint = "http://127.0.0.1:1/v1"
	s.Token.Env = "FAKE_TOKEN"
	p, err := s.OpenWith(providers.Dependencies{}, f.api)
	if err != nil {
		f.t.Fatal(err)
	}
	f.scheduler.Compute["sim"] = p
	f.lead()
}

func (f hetznerFixture) trackCPU(group string, predictive bool) {
	rule := tracks(50, predictive)
	rule.TargetTracking.Metric = providerCPU
	f.createRule(group, "cpu", rule)
}

// load spreads a total over the servers of "web" for a while, and returns the range of its desired capacity.
func (f hetznerFixture) load(total float64, d time.Duration) (least, most int32) {
	least = math.MaxInt32
	for range d / time.Second {
		each := min(100, total/float64(max(1, f.serving())))
		f.api.With(func(*hetznertest.Project) { f.busy[time.Now().Unix()] = each })
		time.Sleep(time.Second)
		least = min(least, f.desired())
		most = max(most, f.desired())
	}
	return least, most
}

// stays is load with bounds on the desired capacity.
func (f hetznerFixture) stays(total float64, d time.Duration, from, to int32) {
	f.t.Helper()
	if least, most := f.load(total, d); least < from || most > to {
		f.t.Errorf("desired was %d to %d, want %d to %d", least, most, from, to)
	}
}

// reaches is load until so many serve.
func (f hetznerFixture) reaches(total float64, within time.Duration, from, to int32) {
	f.t.Helper()
	began := time.Now()
	for f.serving() < from || f.serving() > to {
		if time.Since(began) > within {
			f.t.Fatalf("%d of %d serve after %s, want %d to %d", f.serving(), f.desired(), within, from, to)
		}
		f.load(total, time.Second)
	}
	f.t.Logf("%d serve after %s", f.serving(), time.Since(began))
}

func TestHetznerGroupOf50FollowsItsCPUWithinTheBudget(t *testing.T) {
	tier.Long(t)
	for name, predictive := range map[string]bool{"plain": false, "predictive": true} {
		t.Run(name, func(t *testing.T) {
			onHetzner(t, 50, func(t *testing.T, f hetznerFixture) {
				began := time.Now()
				f.trackCPU("web", predictive)
				f.load(2400, 15*time.Minute)
				deadline := time.Now().Add(3 * time.Minute)
				f.reaches(3240, time.Until(deadline), f.serving()+1, 75)
				f.reaches(3240, time.Until(deadline), 65, 75)
				f.stays(3240, time.Until(began.Add(22*time.Minute)), 65, 75) // the load falls at the start of a slot, in each run
				f.reaches(2000, 15*time.Minute, 40, 50)
				f.stays(2000, 5*time.Minute, 40, 50)
				f.api.With(func(p *hetznertest.Project) {
					t.Logf("%d requests in %s", p.Requests, time.Since(began))
					if p.Requests > 1200 {
						t.Error("that is more than the budget")
					}
				})
			})
		})
	}
}

func TestHetznerGroupsThatActOnCPUShareSixReadsAMinute(t *testing.T) {
	tier.Long(t)
	onHetzner(t, 5, func(t *testing.T, f hetznerFixture) {
		for _, id := range []string{"alarmed", "disabled", "memory"} {
			f.group(id, 3, func(s *autoscaling.GroupSpec) { s.DefaultWarmup = time.Second })
		}
		disabled := tracks(50, false)
		disabled.TargetTracking.Metric = providerCPU
		disabled.Disabled = true
		f.createRule("disabled", "cpu", disabled)
		f.scaleBy("memory", autoscaling.Metric{Source: providerCPU.Source, Name: autoscaling.MetricMemory})
		wantReads := func(each map[string]int) {
			f.load(245, 5*time.Minute)
			f.api.With(func(p *hetznertest.Project) {
				for _, s := range p.Servers {
					if group := s.Labels["as.group"]; s.MetricRequests != each[group] {
						t.Errorf("a server of %s was read %d times, want %d", group, s.MetricRequests, each[group])
					}
				}
			})
		}
		wantReads(nil)
		f.load(245, time.Second) // between two rounds
		f.trackCPU("web", false)
		f.scaleBy("alarmed", providerCPU)
		wantReads(map[string]int{"web": 3, "alarmed": 5})
		f.reaches(5, 10*time.Minute, 1, 1)
		if g := f.View().GroupByID("default", "alarmed"); g.Desired != 1 {
			t.Errorf("the alarm on low CPU has left %d", g.Desired)
		}
	})
}

func TestHetznerFailoverDoesNotRepeatAScaleOut(t *testing.T) {
	tier.Long(t)
	onHetzner(t, 2, func(_ *testing.T, f hetznerFixture) {
		f.load(190, time.Minute)
		f.trackCPU("web", false)
		f.reaches(190, 3*time.Minute, 4, 4)
		f.failOver()
		f.stays(190, 5*time.Minute, 4, 4)
	})
}

func TestHetznerFirstServerDoesNotStandForItsGroup(t *testing.T) {
	tier.Long(t)
	onHetzner(t, 10, func(_ *testing.T, f hetznerFixture) {
		var first *hetznertest.Server
		f.setCPU(func(s *hetznertest.Server, _ time.Time) float64 {
			if first == nil || first == s {
				first = s
				return 200
			}
			return 78
		})
		f.trackCPU("web", false)
		f.stays(0, 3*time.Minute, 9, 10)
	})
}

func TestHetznerGroupKeepsItsSizeWithoutData(t *testing.T) {
	tier.Long(t)
	onHetzner(t, 8, func(t *testing.T, f hetznerFixture) {
		f.trackCPU("web", false)
		f.load(390, 2*time.Minute)
		f.setCPU(nil)
		f.stays(390, 3*time.Minute, 8, 8)
		f.setCPU(f.average)
		f.stays(390, 2*time.Minute, 8, 8)

		f.load(100, 40*time.Second) // the last readings before the 429s are low
		f.api.With(func(p *hetznertest.Project) {
			p.Limit = rate.NewLimiter(0, 0)
			p.Requests = 0
		})
		f.stays(390, 5*time.Minute, 8, 8)
		f.api.With(func(p *hetznertest.Project) {
			p.Limit = rate.NewLimiter(1, 3600)
			if p.Requests > 2*11 { // after each pause of 30 s, a listing and a read may start together
				t.Errorf("%d requests while throttled", p.Requests)
			}
		})
		f.reaches(590, 6*time.Minute, 12, 12)
	})
}

func TestHetznerCPUThatGrowthDoesNotLowerStopsTheGrowth(t *testing.T) {
	tier.Long(t)
	onHetzner(t, 4, func(_ *testing.T, f hetznerFixture) {
		f.setCPU(func(*hetznertest.Server, time.Time) float64 { return 96 })
		f.trackCPU("web", true)
		f.stays(0, 20*time.Minute, 4, 6)
	})
}

func TestHetznerOutageDoesNotLeaveOneServerToStandForTwo(t *testing.T) {
	tier.Long(t)
	for turn := range time.Duration(2) { // the first read that fails is of either server
		onHetzner(t, 2, func(_ *testing.T, f hetznerFixture) {
			var busy *hetznertest.Server
			f.setCPU(func(s *hetznertest.Server, _ time.Time) float64 {
				if busy == nil || busy == s {
					busy = s
					return 180
				}
				return 2
			})
			f.trackCPU("web", false)
			f.stays(0, 2*time.Minute+turn*10*time.Second, 2, 2)
			f.api.With(func(p *hetznertest.Project) { p.Limit = rate.NewLimiter(0, 0) })
			f.stays(0, 2*time.Minute, 2, 2)
		})
	}
}
