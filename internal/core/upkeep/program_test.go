package upkeep_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/control/controltest"
	"github.com/asctl/as/internal/core/plan"
	"github.com/asctl/as/internal/explain"
	"github.com/asctl/as/internal/fsm"
)

const versionOnPort90 = "update-configuration web ports=90 image=v2"

func onPort80(t *testing.T) deployment {
	d := newDeployment(t, "desired=2", nil)
	d.route(80, "/old")
	d.run("advance 1h")
	return d
}

func (d deployment) route(port int32, path string, more ...autoscaling.BalancerRef) {
	d.edit(func(g *autoscaling.GroupSpec) {
		g.Balancers = append(more, autoscaling.BalancerRef{Provider: "edge", Pool: "web", Port: port, HealthPath: path})
	})
}

// wantTargets checks the different targets of the pools, as image:port/path.
func (d deployment) wantTargets(want string) {
	d.t.Helper()
	var all []string
	for _, share := range plan.PoolShares(d.View().Reader, d.Group("web").UID) {
		for _, t := range share.Targets {
			if i := d.View().FindInstance(autoscaling.InstanceID(t.Instance)); !t.Drain {
				all = append(all, fmt.Sprintf("%s:%d%s", d.image(i), t.Port, t.CheckPath))
			}
		}
	}
	slices.Sort(all)
	if got := strings.Join(slices.Compact(all), " "); got != want {
		d.t.Fatalf("targets %s, want %s", got, want)
	}
}

func (d deployment) deployPort90() {
	d.ExecAll(versionOnPort90)
	d.route(90, "/new")
	d.Drive()
}

func TestEachVersionKeepsItsPortHoweverFarTheCanaryHasGot(t *testing.T) {
	for steps := range 8 {
		d := onPort80(t)
		d.ExecAll(versionOnPort90)
		for range steps {
			d.Step()
		}
		d.route(90, "/new")
		for d.Step() {
			for i := range d.View().Instances(d.Group("web").UID) {
				if i.Version == 2 && !i.Served && i.Balancers[0].Port != 90 {
					t.Fatalf("after %d steps, the canary launches with %v", steps, i.Balancers)
				}
			}
		}
		d.wantTargets("v1:80/old v2:90/new")
		for _, target := range plan.PoolShares(d.View().Reader, d.Group("web").UID)[0].Targets {
			if !target.Drain && target.GroupPort != 90 {
				t.Fatalf("%+v does not get the requests for the entry's host names", target)
			}
		}
	}
}

func TestRollbackLaunchesTheOldVersionWithItsOwnSettings(t *testing.T) {
	d := onPort80(t)
	d.Platform.Endpoints = true
	d.deployPort90()
	d.run("advance 30s; drive; advance 1h")
	d.wantTargets("v2:90/new")
	d.wantReason(d.call(d.Ops.RollbackGroup), "")
	d.wantTargets("v1:80/old")
	d.edit(func(g *autoscaling.GroupSpec) { g.Min, g.HealthCheck.GracePeriod = 3, 7*time.Second })
	d.Drive()
	d.want("1 ROLLED_BACK: 3×v1, launches v1, not rolled out")
	d.wantTargets("v1:80/old")
	g := d.Group("web")
	for i := range d.View().Instances(g.UID) {
		if g.Balancers[0].Port != 90 || g.For(i).HealthCheck.GracePeriod != 7*time.Second {
			t.Errorf("spec %+v, kept %+v", g.Balancers, g.Kept)
		}
		if said := fmt.Sprint(explain.Instance(d.View().Reader, i, d.Now)); !strings.Contains(said, "port 80 in pool web") {
			t.Errorf("explain says %s", said)
		}
	}
}

func TestApplyingTheOldManifestAgainMovesNoInstance(t *testing.T) {
	d := onPort80(t)
	d.deployPort90()
	d.run("advance 30s; drive; advance 1h")
	d.apply("v1")
	d.wantTargets("v1:80/old v2:90/new")
	d.route(80, "/old")
	d.Drive()
	d.wantTargets("v1:80/old v2:90/new")
}

// partlyReverted begins to deploy another version with the host names and a longer launch timeout, and undoes only the version.
func partlyReverted(t *testing.T, hostnames ...string) deployment {
	d := onPort80(t)
	d.edit(func(g *autoscaling.GroupSpec) {
		g.Balancers = []autoscaling.BalancerRef{{Provider: "edge", Pool: "web", Port: 80, Hostnames: []string{"a.example.com"}}}
	})
	d.run("drive; advance 1h")
	d.ExecAll("update-configuration web ports=80 image=v2")
	d.edit(func(g *autoscaling.GroupSpec) {
		g.Balancers = []autoscaling.BalancerRef{{Provider: "edge", Pool: "web", Port: 80, Hostnames: hostnames}}
		g.LaunchTimeout = time.Hour
	})
	d.ExecAll("advance 2m")
	d.apply("v1")
	return d
}

func (d deployment) doubtCodes() (codes []string) {
	for _, doubt := range explain.Doubts(d.View().Reader, d.Group("web"), d.Group("web").Desired, d.Now, nil) {
		codes = append(codes, string(doubt.Code))
	}
	return codes
}

func TestAVersionThatIsNamedAgainIsCheckedAtANameThatVisitorsUse(t *testing.T) {
	for want, hostnames := range map[string][]string{
		"b.example.com": {"b.example.com"},
		"a.example.com": {"b.example.com", "*.example.com"},
	} {
		d := partlyReverted(t, hostnames...)
		for _, target := range plan.PoolShares(d.View().Reader, d.Group("web").UID)[0].Targets {
			if !target.Drain && target.CheckHost != want {
				t.Errorf("with %v, an instance is checked at %s", hostnames, target.CheckHost)
			}
		}
		if codes := d.doubtCodes(); want == hostnames[0] && !slices.Contains(codes, "UNPROVEN") {
			t.Errorf("the new host name leaves the doubts %v", codes)
		}
	}
}

func TestKeptSettingsAreToldAndHideNoChangedCheck(t *testing.T) {
	d := partlyReverted(t, "a.example.com")
	d.run("advance 1h; drive")
	if doubts := explain.KeptDoubts(d.View().Reader, d.Group("web")); !strings.Contains(fmt.Sprint(doubts), "launch_timeout") {
		t.Errorf("the kept timeout gives the doubts %v", doubts)
	}
	d.route(80, "/other")
	if codes := d.doubtCodes(); !slices.Contains(codes, "UNPROVEN") {
		t.Errorf("the new path leaves the doubts %v", codes)
	}
	d.apply("v3")
	if doubts := explain.KeptDoubts(d.View().Reader, d.Group("web")); len(doubts) > 0 {
		t.Errorf("a new version has the doubts %v", doubts)
	}
}

func TestARollbackTellsOfACheckAtAHostNameThatHasGone(t *testing.T) {
	for hostname, wantDoubt := range map[string]bool{"a.example.com": false, "b.example.com": true} {
		d := onPort80(t)
		route := func(hostname, path string) {
			d.edit(func(g *autoscaling.GroupSpec) {
				g.Balancers = []autoscaling.BalancerRef{{Provider: "edge", Pool: "web", Port: 80, Hostnames: []string{hostname}, HealthPath: path}}
			})
		}
		route("a.example.com", "/old")
		d.run("advance 1h")
		d.apply("v2")
		route(hostname, "/new")
		if doubts := explain.KeptDoubts(d.View().Reader, d.Group("web")); len(doubts) > 0 {
			t.Errorf("the deploy has the doubts %v", doubts)
		}
		d.run("advance 30s; drive; advance 1h")
		d.wantReason(d.call(d.Ops.RollbackGroup), "")
		d.run("advance 1h")
		if doubts := explain.KeptDoubts(d.View().Reader, d.Group("web")); (len(doubts) > 0) != wantDoubt {
			t.Errorf("with %s, the rollback has the doubts %v", hostname, doubts)
		}
	}
}

func TestVersionAndPortInOneWrite(t *testing.T) {
	d := onPort80(t)
	d.edit(func(g *autoscaling.GroupSpec) { g.Configuration.Version = 1 })
	d.run(versionOnPort90 + "; advance 1h")
	d.edit(func(g *autoscaling.GroupSpec) {
		g.Configuration.Version, g.Balancers = 2, []autoscaling.BalancerRef{{Provider: "edge", Pool: "web"}}
	})
	d.Drive()
	d.wantTargets("v1:80/old v2:90")
}

func TestLaterChangeReachesOldInstancesUnlessTheyLackItsPort(t *testing.T) {
	d := onPort80(t)
	d.edit(func(g *autoscaling.GroupSpec) { g.Rollout = nil })
	d.run(versionOnPort90 + "; advance 1h")
	d.route(81, "/other")
	d.Drive()
	d.wantTargets("v1:81/other")
	d.route(90, "/new")
	d.Drive()
	d.wantTargets("v1:81/other")
}

func TestOldVersionGetsNeitherTheAddedPortNorTheAddedProbe(t *testing.T) {
	d := onPort80(t)
	d.ExecAll(versionOnPort90 + "; update web health=PROBE")
	d.route(80, "/old", autoscaling.BalancerRef{Provider: "edge", Pool: "web", Port: 90})
	d.Drive()
	d.wantTargets("v1:80/old v2:80/old v2:90")
	for i := range d.View().Instances(d.Group("web").UID) {
		if probed := assess.ProbeOf(d.Group("web"), i) != nil; probed != (i.Version == 2) {
			t.Errorf("version %d is probed: %t\n%s", i.Version, probed, d.Out.String())
		}
	}
}

func TestAVersionThatTheGroupDoesNotNameIsNoDeploy(t *testing.T) {
	d := onPort80(t)
	d.edit(func(g *autoscaling.GroupSpec) { g.Rollout = nil })
	d.apply("v2")
	d.edit(func(g *autoscaling.GroupSpec) { g.Configuration.Version = 2 })
	d.run("advance 1h")
	d.apply("v3")
	d.route(80, "/new")
	d.Drive()
	d.wantTargets("v1:80/new")
}

func TestKeptSettingsDoNotHideAWrongProbe(t *testing.T) {
	d := onPort80(t)
	d.Platform.Endpoints = true
	d.deployPort90()
	d.edit(func(g *autoscaling.GroupSpec) { g.Configuration.Version = 1 })
	err := d.Do(func(tx *fsm.Tx) error {
		_, err := d.Ops.UpdateGroup(tx, controltest.EditGroup(tx.Reader, webGroup, func(g *autoscaling.GroupSpec) {
			g.HealthCheck.Types = []autoscaling.HealthType{autoscaling.HealthProbe}
			g.HealthCheck.Probe = &autoscaling.Probe{
				Port: 70, Interval: time.Minute, Timeout: time.Second, HealthyThreshold: 1, UnhealthyThreshold: 1,
			}
		}))
		return err
	})
	if !strings.Contains(fmt.Sprint(err), "70") {
		t.Errorf("a probe of a port that no version lists: %v", err)
	}
}
