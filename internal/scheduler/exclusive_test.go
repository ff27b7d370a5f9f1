package scheduler

import (
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/core/control/controltest"
	"github.com/asctl/as/internal/core/upkeep"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/compute/sim/simtest"
	"github.com/asctl/as/internal/sys/bubble"
	"github.com/asctl/as/test/tier"
)

// mounting is a cloud that accepts volumes.
type mounting struct{ *simtest.Cloud }

func (c mounting) Ensure(ctx context.Context, f providers.Fence, spec providers.MachineSpec) (providers.Machine, error) {
	spec.Config = nil
	return c.Cloud.Ensure(ctx, f, spec)
}

func (c mounting) EnsureAll(ctx context.Context, f providers.Fence, specs []providers.MachineSpec) (all []providers.Result) {
	for _, spec := range specs {
		m, err := c.Ensure(ctx, f, spec)
		all = append(all, providers.Result{Machine: m, Err: err})
	}
	return all
}

// newRestorable returns an empty group with a volume, on two hosts.
func newRestorable(t *testing.T, exclusive bool) *outdated {
	cloud := cloudWithHosts(t, simHosts{"h1": {Zone: "a", MemoryMiB: 9000}, "h2": {Zone: "a", MemoryMiB: 9000}})
	o := &outdated{fixture: hostedBy(t, mounting{cloud}), sim: cloud}
	o.must(func(tx *fsm.Tx) error {
		mount := func(t *autoscaling.Template) { t.ProviderConfig = []byte(`{"volumes":["data:/data"]}`) }
		name := control.ConfigurationName{Namespace: "default", ID: "app"}
		_, _, err := o.ops.UpdateConfiguration(tx, controltest.EditConfiguration(tx.Reader, name, mount))
		return err
	})
	o.lead()
	o.g = o.group("web", 0, func(s *autoscaling.GroupSpec) { s.Max, s.Exclusive = 1, exclusive })
	time.Sleep(time.Minute)
	return o
}

// goBack returns to the saved state in the given way, and lets a minute pass.
func (o *outdated) goBack(t *testing.T, way string) {
	o.resign()
	switch {
	case strings.HasPrefix(way, "take over"):
		o.loseAllData(t)
		o.replace(upkeep.TakeOver(o.saved, nil))
	case strings.HasPrefix(way, "recover"):
		o.replace(func(_ fsm.View, now autoscaling.Time, ids fsm.IDs) (fsm.View, func(*fsm.Tx) error, error) {
			recovered := upkeep.Recovered(o.saved, now, ids)
			return recovered, func(tx *fsm.Tx) error {
				tx.PutCluster(recovered.Cluster())
				for home := range recovered.VolumeHomes() {
					tx.PutVolumeHome(home)
				}
				return nil
			}, nil
		})
	default:
		o.replace(upkeep.Restore(o.saved))
	}
	o.replace(upkeep.ConfirmRestore(!strings.HasSuffix(way, "abandon"), o.scheduler.ListHeld(t.Context(), o.View())))
	o.lead()
	time.Sleep(time.Minute)
}

func inEachWayBack(t *testing.T, name string, test func(t *testing.T, way string)) {
	for _, way := range []string{"restore", "restore, abandon", "recover", "take over", "take over, abandon"} {
		t.Run(name+" "+way, func(t *testing.T) { bubble.Test(t, func(t *testing.T) { test(t, way) }) })
	}
}

func TestAWriterThatMovedSinceTheBackupStaysAloneAndWithItsVolume(t *testing.T) {
	tier.Long(t)
	for name, age := range map[string]time.Duration{"launching": 0, "serving": time.Minute} {
		inEachWayBack(t, name, func(t *testing.T, way string) {
			o := newRestorable(t, true)
			defer func() { o.resign() }()
			o.cordon("h2", true)
			o.resign()
			o.setDesired("web", 1)
			o.cordon("h2", false)
			o.saved = o.View()
			o.lead()
			if time.Sleep(age); age > 0 {
				o.saved = o.View()
			}
			o.setDesired("web", 0)
			o.cordon("h1", true)
			o.must(func(tx *fsm.Tx) error {
				_, err := o.ops.ReleaseVolume(tx, control.GroupRequest{Name: webGroup})
				return err
			})
			o.setDesired("web", 1)
			time.Sleep(time.Minute)
			o.eventually(time.Minute, "it has moved", func() bool { return o.onHosts() == "map[h2:1]" })
			o.cordon("h1", false)
			writer := o.instances(o.g)[0].ID

			o.goBack(t, way)
			time.Sleep(15 * time.Minute)
			if home := o.View().VolumeHome("sim", "data"); o.onHosts() != "map[h2:1]" || home.Host != "h2" {
				t.Fatalf("machines %s, volume %+v", o.onHosts(), home)
			}
			kill(t, o.sim, writer)
			o.eventually(15*time.Minute, "a successor serves on h2", func() bool {
				return slices.ContainsFunc(o.instances(o.g), func(i *autoscaling.Instance) bool {
					return i.ID != writer && i.State == autoscaling.InService && i.Host == "h2"
				})
			})
		})
	}
}

func TestNoJobStartsAgainAfterARestore(t *testing.T) {
	tier.Long(t)
	inEachWayBack(t, "after", func(t *testing.T, way string) {
		o := newRestorable(t, false)
		defer func() { o.resign() }()
		job := autoscaling.JobSpec{Command: []string{"sleep", "600"}}
		run := func(tx *fsm.Tx) error {
			_, err := o.ops.RunJob(tx, control.RunJobRequest{Group: webGroup, Spec: job})
			return err
		}
		o.must(run)
		time.Sleep(time.Minute)
		o.resign()
		o.must(run)
		o.must(func(tx *fsm.Tx) error {
			_, err := o.ops.CreateScheduledTask(tx, control.CreateChildRequest[autoscaling.ScheduledTask]{
				Parent: webGroup, NewMeta: control.NewMeta{ID: "once"},
				Record: autoscaling.ScheduledTask{StartTime: tx.Now().Add(time.Minute), LaunchWindow: time.Hour, Job: &job},
			})
			return err
		})
		o.saved = o.View()
		o.lead()
		o.eventually(2*time.Minute, "three jobs run", func() bool {
			jobs := slices.Collect(o.View().Jobs(o.g))
			return len(jobs) == 3 && !slices.ContainsFunc(jobs, func(j *autoscaling.Instance) bool { return !j.MachineRunning })
		})
		time.Sleep(time.Minute)

		o.goBack(t, way)
		var states []autoscaling.JobState
		for _, j := range slices.AppendSeq(slices.Collect(o.View().Jobs(o.g)), o.View().FinalJobs(o.g)) {
			states = append(states, j.JobState())
		}
		want := []autoscaling.JobState{autoscaling.JobUnknown, autoscaling.JobUnknown}
		if !slices.Equal(states, want) || len(o.instances(o.g)) > 0 {
			t.Errorf("jobs %v, and %d instances", states, len(o.instances(o.g)))
		}
		o.eventually(15*time.Minute, "their records end", func() bool { return o.View().Counts(o.g).Jobs == 0 })
	})
}
