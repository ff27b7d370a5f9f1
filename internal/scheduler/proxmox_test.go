package scheduler

import (
	"fmt"
	"maps"
	"net/http"
	"net/netip"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/core/control/controltest"
	"github.com/asctl/as/internal/explain"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/compute/proxmox"
	"github.com/asctl/as/internal/providers/proxmoxtest"
	"github.com/asctl/as/internal/sys/bubble"
	"github.com/asctl/as/test/tier"
)

type pveCluster = proxmoxtest.Cluster

// pveFixture has three fake nodes of Proxmox as the provider "sim".
type pveFixture struct {
	*fixture
	*proxmoxtest.API
	transport http.RoundTripper
	addresses string
}

func newPVE(f *fixture) *pveFixture {
	api := proxmoxtest.New(3, time.Second)
	return &pveFixture{fixture: f, API: api, transport: api, addresses: "10.0.5.0/24"}
}

func onProxmox(t *testing.T, test func(*testing.T, *pveFixture)) {
	t.Setenv("FAKE_TOKEN", proxmoxtest.Token)
	bubble.Test(t, func(t *testing.T) {
		f := newPVE(newFixture(t, options{}))
		f.configure()
		f.editApp(usePVETemplate)
		f.failOver()
		defer f.resign()
		test(t, f)
	})
}

func usePVETemplate(t *autoscaling.Template) { t.Image = proxmoxtest.Template }

// failOver starts a term with a provider that remembers nothing.
func (f *pveFixture) failOver() {
	f.resign()
	s := proxmox.Settings{
		URLs: []string{"http://127.0.0.1:1"}, AddressPool: netip.MustParsePrefix(f.addresses), Gateway: netip.MustParsePrefix("10.0.5.1/24"),
	}
	s.SetDefaults()
	s.Token.Env = "FAKE_TOKEN"
	find := func(id string) *autoscaling.Instance { return f.View().FindInstance(autoscaling.InstanceID(id)) }
	var err error
	f.cloud, err = s.OpenWith(providers.Dependencies{
		IsLive:    func(id string) bool { return find(id) != nil && !find(id).State.Final() },
		IsPending: func(id string) bool { return find(id) != nil && find(id).State.Launching() },
		RecordedMachine: func(id string) string {
			if i := find(id); i != nil {
				return i.MachineID
			}
			return ""
		},
		LeavingFor: func(id string) time.Duration {
			return assess.LeavingFor(f.View().Reader, autoscaling.InstanceID(id), f.Now())
		},
		LiveMachines: func(string) map[string]string {
			instances := map[string]string{}
			for g := range f.View().LiveGroups() {
				for _, i := range f.instances(g.UID) {
					if i.HasMachine() {
						instances[i.MachineID] = string(i.ID)
					}
				}
			}
			return instances
		},
		IsReleased: func(_, id string) bool { return f.View().Released("sim", id) != nil },
	}, f.transport)
	if err != nil {
		f.t.Fatal(err)
	}
	f.scheduler.Compute["sim"] = f.cloud
	f.ops.Platform.(*controltest.Platform).Unreachable = f.cloud.(providers.ProblemReporter).IsUnreachable
	f.ops.Revives = func(string) bool { return providers.Revives(f.cloud) }
	f.lead()
}

func (f *pveFixture) serves(g autoscaling.UID, n int) {
	f.t.Helper()
	f.eventually(10*time.Minute, fmt.Sprint(n, " serve"), func() bool { return f.inState(g, autoscaling.InService) == n })
}

func (f *pveFixture) deleteWeb() {
	f.must(func(tx *fsm.Tx) error {
		_, err := f.ops.DeleteGroup(tx, control.DeleteGroupRequest{Name: webGroup, Force: true})
		return err
	})
}

func (f *pveFixture) isEmpty() (is bool) {
	f.With(func(c *pveCluster) { is = len(c.Machines())+len(c.ISOs) == 0 })
	return is
}

func (f *pveFixture) wantFewRequests() {
	f.t.Helper()
	time.Sleep(time.Minute)
	most := 0
	for range 11 {
		f.With(func(c *pveCluster) { c.Requests = 0 })
		time.Sleep(time.Minute)
		f.With(func(c *pveCluster) { most = max(most, c.Requests) })
	}
	if f.t.Logf("at most %d requests a minute", most); most > 20 {
		f.t.Fail()
	}
}

// fatalCalls withholds a response until the leader is gone. Each kind of request is fatal four times: twice before it
// reaches the server, and twice afterwards.
type fatalCalls struct {
	api *proxmoxtest.API

	mu     sync.Mutex
	counts map[string]int
	isDead bool
}

var idsInPath = regexp.MustCompile(`UPID:\w+:\w+:\w+:\w+|as-i-.*|\d+`)

func (c *fatalCalls) RoundTrip(r *http.Request) (*http.Response, error) {
	kind := r.Method + " " + idsInPath.ReplaceAllString(r.URL.Path, "")
	if r.Method == http.MethodPut {
		kind += fmt.Sprint(" ", r.ContentLength/2) // the hardware, and each stage of the mark
	}
	c.mu.Lock()
	isFatal := !c.isDead && c.counts[kind] < 4
	if isFatal {
		c.counts[kind]++
		c.isDead = true
	}
	isDead := c.isDead
	arrives := isFatal && c.counts[kind] > 2
	c.mu.Unlock()
	if !isDead {
		return c.api.RoundTrip(r)
	}
	if arrives {
		if response, err := c.api.RoundTrip(r); err == nil {
			_ = response.Body.Close()
		}
	}
	<-r.Context().Done()
	return nil, r.Context().Err()
}

// replaceLeaders replaces each leader that has died, until the goal is reached.
func (c *fatalCalls) replaceLeaders(f *pveFixture, goal string, isReached func() bool) {
	f.resign()
	c.counts = map[string]int{}
	c.isDead = false
	f.failOver()
	f.eventually(time.Hour, goal, func() bool {
		c.mu.Lock()
		isDead := c.isDead
		c.mu.Unlock()
		if isDead {
			f.resign()
			c.isDead = false
			f.failOver()
		}
		return isReached()
	})
	f.resign()
	f.t.Logf("%s in term %d, after %d kinds of requests", goal, f.epoch, len(c.counts))
}

func TestProxmoxLosesItsLeaderDuringEachCall(t *testing.T) {
	tier.Long(t)
	onProxmox(t, func(t *testing.T, f *pveFixture) {
		f.resign()
		calls := &fatalCalls{api: f.API}
		f.transport = calls
		f.addresses = "10.0.5.0/28"
		f.editApp(func(t *autoscaling.Template) { t.ProviderConfig = []byte(`{"diskGib": 8}`) })
		boots := map[string]int{}
		f.With(func(c *pveCluster) {
			c.OnBoot = func(v *proxmoxtest.VM) {
				entry := providers.Entry{Address: c.Address(v), Instance: strings.TrimPrefix(v.Config["name"], "as-")}
				boots[entry.Address]++
				f.lists.mu.Lock()
				defer f.lists.mu.Unlock()
				if !slices.Contains(f.lists.entries["db"], entry) || boots[entry.Address] > 1 {
					t.Errorf("boot %d of %v, with the access list %v", boots[entry.Address], entry, f.lists.entries)
				}
			}
		})
		g := f.group("web", 10, withPoolAndList)
		calls.replaceLeaders(f, "ten serve", func() bool { return f.inState(g, autoscaling.InService) == 10 })
		f.With(func(c *pveCluster) {
			if c.Clones != 10 || len(boots) != 10 || f.launched(g) != 10 {
				t.Errorf("%d clones, boots %v\n%s", c.Clones, boots, f.dump())
			}
		})
		f.resign()
		f.deleteWeb()
		calls.replaceLeaders(f, "nothing is left", func() bool { return f.isEmpty() && len(f.instances(g)) == 0 })
	})
}

func TestProxmoxGoesOnWithoutOneOfThreeNodes(t *testing.T) {
	tier.Long(t)
	for _, zones := range [][]autoscaling.Zone{{{Name: "default"}}, {{Name: "pve1"}, {Name: "pve2"}, {Name: "pve3"}}} {
		onProxmox(t, func(t *testing.T, f *pveFixture) {
			g := f.group("web", 6, func(s *autoscaling.GroupSpec) { s.Zones = zones })
			f.serves(g, 6)
			f.With(func(c *pveCluster) { c.Nodes["pve1"].Offline = true })
			time.Sleep(2 * time.Minute)
			f.failOver()
			f.wantFewRequests()
			f.setDesired("web", 10)
			f.serves(g, 10)
			problems := map[string][]string{"sim": f.cloud.(providers.ProblemReporter).Problems()}
			found := fmt.Sprint(explain.PlatformFindings(f.View().Reader, problems))
			if !strings.Contains(found, "has 2 of") || !strings.Contains(found, "node pve1 back") {
				t.Errorf("findings: %s", found)
			}
			f.setDesired("web", 8)
			time.Sleep(2 * time.Minute)
			if f.inState(g, autoscaling.TerminatingProceed) != 2 {
				t.Errorf("the scale-in has taken a machine that works\n%s", f.dump())
			}
			f.deleteWeb()
			time.Sleep(5 * time.Minute)
			f.With(func(c *pveCluster) {
				if c.Clones != 10 || len(f.instances(g)) != 2 {
					t.Errorf("%d clones\n%s", c.Clones, f.dump())
				}
				c.Nodes["pve1"].Offline = false
			})
			f.eventually(3*time.Minute, "nothing is left", f.isEmpty)
		})
	}
}

func TestProxmoxHealthCheckReplacesTheMachinesOfAnOfflineNode(t *testing.T) {
	tier.Long(t)
	onProxmox(t, func(_ *testing.T, f *pveFixture) {
		g := f.group("web", 9, func(s *autoscaling.GroupSpec) {
			withPoolAndList(s)
			s.Max = 9
			s.HealthCheck.Types = append(s.HealthCheck.Types, autoscaling.HealthBalancer)
		})
		f.serves(g, 9)
		time.Sleep(10 * time.Minute)
		f.With(func(c *pveCluster) {
			c.Nodes["pve1"].Offline = true
			for _, v := range c.Machines() {
				if v.Node == "pve1" {
					f.balancer.set(func() { f.balancer.health[strings.TrimPrefix(v.Config["name"], "as-")] = providers.TargetUnhealthy })
				}
			}
		})
		f.eventually(10*time.Minute, "three are replaced", func() bool {
			return f.inState(g, autoscaling.InService) == 9 && f.inState(g, autoscaling.TerminatingProceed) == 3
		})
		f.With(func(c *pveCluster) {
			maps.DeleteFunc(c.VMs, func(_ int, v *proxmoxtest.VM) bool { return v.Node == "pve1" })
		})
		f.eventually(3*time.Minute, "root has given them up", func() bool { return len(f.instances(g)) == 9 })
	})
}

func TestProxmoxErrorsAreExplainedWithTheirRemedy(t *testing.T) {
	tier.Long(t)
	deny := func(right string) func(*pveCluster) { return func(c *pveCluster) { c.Denied = right } }
	for _, c := range []struct {
		reason, remedy string
		fault          func(*pveCluster)
	}{
		{"refuses the API token: invalid token value", "has not expired", func(c *pveCluster) { c.Token = "another" }},
		{"lacks the right VM.Allocate on /pool/as", "pveum acl modify", deny("VM.Allocate")},
		{"lacks the right VM.Audit on /pool/as", "pveum acl modify", deny("VM.Audit")},
		{"lacks the right VM.PowerMgmt", "pveum acl modify", deny("VM.PowerMgmt")},
		{"lacks the right Sys.Audit", "pveum acl modify", deny("Sys.Audit")},
		{"lacks the right Datastore.Audit", "pveum acl modify", deny("Datastore.Audit")},
		{"template is named debian-13", "create template debian-13", func(c *pveCluster) { clear(c.VMs) }},
		{"is full: clone failed", "space in storage disks", func(c *pveCluster) { c.Full = proxmoxtest.Disks }},
		{"is full: import failed", "space in storage as-seeds", func(c *pveCluster) { c.Full = proxmoxtest.Seeds }},
		{"pool 10.0.5.0/30 is used up", "`address-pool`", func(*pveCluster) {}},
		{"interrupted clone has left VM", "qm unlock", func(c *pveCluster) { c.KillsClones = true }},
	} {
		onProxmox(t, func(t *testing.T, f *pveFixture) {
			if strings.Contains(c.reason, "used up") {
				f.addresses = "10.0.5.0/30"
				f.failOver()
				f.serves(f.group("other", 1, nil), 1)
			}
			f.With(c.fault)
			g := f.group("web", 1, nil)
			time.Sleep(100 * time.Second)
			v := f.View()
			e := explain.Group(v.Reader, v.Group(g), f.Now())
			e.AddFindings(v.Group(g), explain.GroupFindings(v.Reader, v.Group(g), f.Now()))
			if !strings.Contains(e.Overview[0], c.reason) || !strings.Contains(e.Advice+e.Command, c.remedy) {
				t.Errorf("want %q and %q in %s %s %s", c.reason, c.remedy, e.Overview, e.Advice, e.Command)
			}
		})
	}
}

func TestProxmoxIdleGroupOf100TracksCPUWithFewRequests(t *testing.T) {
	tier.Long(t)
	onProxmox(t, func(t *testing.T, f *pveFixture) {
		f.resign()
		f.check = false
		f.lead()
		load := func(share float64) {
			f.With(func(c *pveCluster) {
				for _, v := range c.Machines() {
					v.CPU = share
				}
			})
		}
		g := f.group("web", 100, func(s *autoscaling.GroupSpec) { s.Max = 102 })
		f.serves(g, 100)
		f.With(func(c *pveCluster) { t.Logf("%d requests for 100 launches", c.Requests) })
		load(0.5)
		time.Sleep(time.Minute)
		rule := tracks(50, false)
		rule.TargetTracking.Metric = providerCPU
		f.createRule("web", "cpu", rule)
		f.wantFewRequests()
		f.wantDesired(g, 100, "at the target")
		load(0.9)
		f.serves(g, 102)
	})
}

func TestProxmoxReplacesSingleUseMachinesThatPowerOff(t *testing.T) {
	tier.Long(t)
	onProxmox(t, func(t *testing.T, f *pveFixture) {
		f.group("web", 2, func(s *autoscaling.GroupSpec) {
			s.SingleUse = true
			s.MaxInstanceLifetime = 24 * time.Hour
		})
		for range 6 {
			time.Sleep(time.Minute)
			f.With(func(c *pveCluster) {
				for _, v := range c.Machines() {
					v.PowerOff()
				}
			})
		}
		time.Sleep(time.Minute)
		f.With(func(c *pveCluster) {
			if c.Clones != 14 || len(c.Machines()) != 2 || len(c.ISOs) != 2 || strings.Contains(f.story(0), "UNHEALTHY") {
				t.Errorf("%d clones, %d seeds\n%s", c.Clones, len(c.ISOs), f.dump())
			}
		})
	})
}

func TestProxmoxMachineComesBackFromWorkOnStandby(t *testing.T) {
	onProxmox(t, func(t *testing.T, f *pveFixture) {
		g := f.group("web", 1, withPoolAndList)
		f.serves(g, 1)
		ids := []string{string(f.instances(g)[0].ID)}
		f.accepted(func(tx *fsm.Tx) (*autoscaling.Activity, error) {
			return f.ops.EnterStandby(tx, control.EnterStandbyRequest{Group: webGroup, Instances: ids, Decrement: true})
		})
		time.Sleep(2 * time.Minute)
		for _, work := range []func(*pveCluster){
			func(c *pveCluster) { c.AsRoot("qmshutdown", c.Machines()[0]) },
			func(c *pveCluster) { c.AsRoot("qmrestore", c.Machines()[0]) },
			func(c *pveCluster) { c.Machines()[0].Started = time.Now() },
		} {
			if f.inState(g, autoscaling.Standby) != 1 {
				t.Fatalf("it has left standby while it was off\n%s", f.dump())
			}
			f.With(work)
			time.Sleep(time.Minute)
			f.must(func(tx *fsm.Tx) error {
				_, err := f.ops.ExitStandby(tx, control.ExitStandbyRequest{Group: webGroup, Instances: ids})
				return err
			})
		}
		time.Sleep(time.Minute)
		if f.inState(g, autoscaling.InService) != 1 || f.launched(g) != 1 {
			t.Fatalf("it does not serve again\n%s", f.dump())
		}
		f.deleteWeb()
		f.eventually(3*time.Minute, "nothing is left", f.isEmpty)
	})
}

func TestProxmoxKeepsAMachineThatIsRestoredBetweenTwoLeaders(t *testing.T) {
	onProxmox(t, func(t *testing.T, f *pveFixture) {
		g := f.group("web", 1, nil)
		f.serves(g, 1)
		f.With(func(c *pveCluster) { c.Machines()[0].Config["lock"] = "create" })
		f.setDesired("web", 0)
		time.Sleep(10 * time.Second)
		f.resign()
		f.With(func(c *pveCluster) {
			v := c.Machines()[0]
			c.AsRoot("qmrestore", v)
			delete(v.Config, "lock")
			v.Started = time.Now()
		})
		time.Sleep(5 * time.Minute)
		f.failOver()
		time.Sleep(2 * time.Minute)
		if f.isEmpty() {
			t.Fatalf("it is deleted\n%s", f.dump())
		}
		f.With(func(c *pveCluster) { delete(c.VMs, c.Machines()[0].ID) })
		f.eventually(10*time.Minute, "its instance ends", func() bool { return len(f.instances(g)) == 0 })
	})
}

func TestProxmoxDeployOutlastsOneBrokenNode(t *testing.T) {
	tier.Long(t)
	for broken, want := range map[string]autoscaling.RefreshState{
		"pve3": autoscaling.RefreshSuccessful, "pve1 pve2 pve3": autoscaling.RefreshRolledBack,
	} {
		onProxmox(t, func(t *testing.T, f *pveFixture) {
			g := f.group("web", 2, nil)
			f.serves(g, 2)
			f.With(func(c *pveCluster) {
				for node := range strings.FieldsSeq(broken) {
					c.Nodes[node].StartError = "bridge 'vmbr0' does not exist"
				}
			})
			f.editApp(func(t *autoscaling.Template) { t.UserData = "#cloud-config" })
			f.must(func(tx *fsm.Tx) error {
				_, err := f.ops.RefreshGroup(tx, control.RefreshGroupRequest{Name: webGroup})
				return err
			})
			f.eventually(30*time.Minute, string(want), func() bool { return f.View().Group(g).Refresh.State == want })
			if f.launched(g) < 4 {
				t.Errorf("no second node was tried\n%s", f.dump())
			}
		})
	}
}
