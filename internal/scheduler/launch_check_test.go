package scheduler

import (
	"context"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/core/control/controltest"
	"github.com/asctl/as/internal/explain"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/compute/sim/simtest"
	"github.com/asctl/as/internal/sys/bubble"
	"github.com/asctl/as/test/tier"
)

// pulling is a cloud whose images take a minute to arrive, except "unknown". It counts the listings of volumes.
type pulling struct {
	*simtest.Cloud
	listings atomic.Int32
}

func (c *pulling) ProvideImage(ctx context.Context, _ string, spec providers.MachineSpec) (providers.Image, error) {
	if spec.Image == "unknown" {
		return providers.Image{}, providers.Errorf(providers.Failed, "no such image")
	}
	return providers.Image{}, providers.Pause(ctx, time.Minute)
}

func (c *pulling) ListVolumes(ctx context.Context, host string, q providers.VolumeQuery) ([]providers.Volume, error) {
	c.listings.Add(1)
	return c.Cloud.ListVolumes(ctx, host, q)
}

// newWithVolumes returns a leader whose provider has volumes, on one host.
func newWithVolumes(t *testing.T) (*outdated, *pulling) {
	cloud := &pulling{Cloud: cloudWithHosts(t, simHosts{"h1": {Zone: "a", MemoryMiB: 9000}})}
	o := &outdated{fixture: hostedBy(t, cloud), sim: cloud.Cloud}
	o.ops.Ownership.Volumes = map[string]func([]byte) map[string]bool{"sim": autoscaling.Volumes}
	o.scheduler.Operations = o.ops
	o.lead()
	return o, cloud
}

func (f *fixture) editApp(edit func(*autoscaling.Template)) {
	f.must(func(tx *fsm.Tx) error {
		name := control.ConfigurationName{Namespace: "default", ID: "app"}
		_, _, err := f.ops.UpdateConfiguration(tx, controltest.EditConfiguration(tx.Reader, name, edit))
		return err
	})
}

func mountData(t *autoscaling.Template) { t.ProviderConfig = []byte(`{"volumes":["data:/data"]}`) }

func deployedExclusively(s *autoscaling.GroupSpec) {
	rollout := s.RolloutOrDefault()
	rollout.OnChange = true
	s.Max, s.Exclusive, s.Rollout = 1, true, &rollout
}

func TestARestoredGroupWaitsForTheWriterThatTookItsPlace(t *testing.T) {
	tier.Long(t)
	inEachWayBack(t, "after", func(t *testing.T, way string) {
		o, _ := newWithVolumes(t)
		defer func() { o.resign() }()
		o.editApp(mountData)
		o.g = o.group("web", 1, deployedExclusively)
		time.Sleep(time.Minute)
		o.saved = o.View()
		o.must(func(tx *fsm.Tx) error {
			_, err := o.ops.DeleteGroup(tx, control.DeleteGroupRequest{Name: webGroup, Force: true})
			return err
		})
		time.Sleep(time.Minute)
		cache := o.group("cache", 1, deployedExclusively)
		time.Sleep(time.Minute)
		writer := o.instances(cache)[0]

		o.goBack(t, way)
		time.Sleep(20 * time.Minute)
		findings := explain.Findings(o.View().Reader, "", o.Now())
		namesWriter := func(f explain.Finding) bool { return strings.Contains(f.Cause, writer.MachineID+" writes volume data") }
		if o.onHosts() != "map[h1:1]" || !slices.ContainsFunc(findings, namesWriter) {
			t.Fatalf("machines %s, findings %+v", o.onHosts(), findings)
		}
		kill(t, o.sim, writer.ID)
		o.eventually(2*time.Minute, "it serves", func() bool { return o.View().Counts(o.g).Serving == 1 })
	})
}

func TestAnExclusiveInstanceRunsUntilTheNextImageIsThere(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		o, _ := newWithVolumes(t)
		defer func() { o.resign() }()
		g := o.group("web", 1, deployedExclusively)
		time.Sleep(time.Minute)
		first := o.instances(g)[0].ID
		stillServes := func() bool { i := o.instances(g)[0]; return i.ID == first && i.State == autoscaling.InService }

		o.editApp(func(t *autoscaling.Template) { t.Image = "unknown" })
		time.Sleep(time.Minute)
		f := o.View().Group(g).Refresh
		if !stillServes() || f.State != autoscaling.RefreshRolledBack || !strings.Contains(f.Cause.String(), "no such image") {
			t.Fatalf("refresh %+v, instance %+v", f, o.instances(g)[0])
		}
		o.editApp(func(t *autoscaling.Template) { t.Image = "large" })
		if time.Sleep(55 * time.Second); !stillServes() {
			t.Fatal("it was stopped during the pull")
		}
		o.eventually(time.Minute, "the successor serves", func() bool { return o.View().Counts(g).Serving == 1 && !stillServes() })
	})
}

func TestOnlyLaunchesWithVolumesListThemAndAnUpgradeGivesThemOwners(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		o, cloud := newWithVolumes(t)
		defer func() { o.resign() }()
		o.group("plain", 3, func(*autoscaling.GroupSpec) {})
		if time.Sleep(time.Minute); o.onHosts() != "map[h1:3]" || cloud.listings.Load() > 0 {
			t.Fatalf("machines %s, and %d listings", o.onHosts(), cloud.listings.Load())
		}
		o.editApp(mountData)
		o.resign()
		o.must(func(tx *fsm.Tx) error { // a state from before level 4 has no rights
			old := *tx.GroupByID("default", "plain")
			old.VolumeRights = nil
			tx.PutGroup(&old)
			return nil
		})
		o.lead()
		o.eventually(time.Minute, "it has an owner", func() bool { return o.View().VolumeOwner("sim", "data", "h1") != nil })
	})
}
