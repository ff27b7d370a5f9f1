package upkeep_test

import (
	"testing"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/reports"
	"github.com/asctl/as/internal/fsm"
)

// check reports the result of the pool's check for all instances of the image.
func (d deployment) check(image string, healthy bool) {
	for i := range d.View().Instances(d.Group("web").UID) {
		if d.image(i) == image {
			d.Write(func(tx *fsm.Tx) {
				reports.RecordTargetHealth(tx, reports.Health{
					Group: i.Group, Instance: i.ID, Provider: "edge", Pool: "web", Healthy: healthy, Message: "status 500",
				})
			})
		}
	}
	d.Drive()
}

func TestFailedChecksCountOnlyIfTheOldInstancesPassTheirs(t *testing.T) {
	const canary, rolledBack = "1 CANARY: 3×v1 1×v2, launches v1", "1 ROLLED_BACK: 3×v1, launches v1, not rolled out"
	for name, then := range map[string]func(deployment){
		"bad version": func(d deployment) { d.run("advance 8s"); d.want(rolledBack, "status 500") },
		"recovers without requests": func(d deployment) {
			d.check("v2", true)
			d.run("advance 8s")
			d.want(rolledBack, "status 500")
		},
		"outage": func(d deployment) {
			d.check("v1", false)
			d.run("advance 9m")
			d.want(canary, "both versions")
			d.check("v1", true)
			d.run("advance 2s")
			d.check("v2", true)
			d.want(canary, "watching the canaries")
			d.run("advance 30s; drive; advance 30s")
			d.want("1 SUCCESSFUL: 3×v2, launches v2")
		},
		"only the old ones recover": func(d deployment) {
			d.check("v1", false)
			d.check("v1", true)
			d.run("advance 10s")
			d.want(rolledBack, "status 500")
		},
		"endless outage": func(d deployment) {
			d.check("v1", false)
			d.run("advance 10m")
			d.want(rolledBack, "old instances fail")
		},
	} {
		for _, by := range []autoscaling.HealthType{autoscaling.HealthProvider, autoscaling.HealthBalancer} {
			t.Run(name+"/"+string(by), func(t *testing.T) {
				d := newDeployment(t, "desired=3", nil)
				d.edit(func(g *autoscaling.GroupSpec) { g.HealthCheck.Types = []autoscaling.HealthType{by} })
				d.apply("v2")
				d.check("v2", false)
				d.run("advance 2s")
				d.want(canary)
				then(d)
			})
		}
	}
}

func TestOutageHoldsACheckpoint(t *testing.T) {
	d := newDeployment(t, "desired=4", func(r *autoscaling.Rollout) { r.Checkpoints = []int32{50} })
	d.apply("v2")
	d.run("advance 30s")
	d.check("v1", false)
	d.check("v2", false)
	d.run("advance 5m")
	d.want("1 CHECKPOINT: 2×v1 2×v2, launches v1", "both versions")
	d.check("v1", true)
	d.check("v2", true)
	d.want("1 BAKING: 4×v2, launches v2")
}

func TestARollbackInAnOutageKeepsTheInstancesUntilOthersServe(t *testing.T) {
	for _, size := range []string{"3", "8"} { // smaller groups have no storm guard
		for _, by := range []autoscaling.HealthType{autoscaling.HealthProvider, autoscaling.HealthBalancer} {
			t.Run(size+"/"+string(by), func(t *testing.T) {
				d := newDeployment(t, "desired="+size, nil)
				d.edit(func(g *autoscaling.GroupSpec) { g.HealthCheck.Types = []autoscaling.HealthType{by} })
				d.apply("v2")
				d.run("advance 30s")
				d.failLaunchesOf("v1")
				d.check("v2", false)
				d.run("advance 1m; drive; advance 5m")
				d.want("1 ROLLING_BACK: "+size+"×v2, launches v1", "an outage")
				d.check("v2", true)
				d.run("mend; advance 10m")
				d.want("1 ROLLED_BACK: " + size + "×v1, launches v1, not rolled out")
			})
		}
	}
}
