package scheduler

import (
	"context"
	"errors"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/compute/sim/simtest"
	"github.com/asctl/as/internal/sys/bubble"
	"github.com/asctl/as/test/tier"
)

// imageCloud is a cloud whose hosts need images.
type imageCloud struct {
	*simtest.Cloud
	mu       sync.Mutex
	missing  string   // the image that cannot be pulled
	prepared []string // host and image, in the order of the calls
}

func (c *imageCloud) Prepare(_ context.Context, host string, spec providers.MachineSpec) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.prepared = append(c.prepared, host+" "+spec.Image)
	if spec.Image == c.missing {
		return errors.New("host " + host + ": no image " + spec.Image)
	}
	return nil
}

func (c *imageCloud) take() []string {
	c.mu.Lock()
	defer c.mu.Unlock()
	slices.Sort(c.prepared)
	prepared := c.prepared
	c.prepared = nil
	return prepared
}

// allUsable has pools and lists without problems.
type allUsable struct{}

func (allUsable) CheckPool(context.Context, string, string) (s assess.PoolStatus) { return s }
func (allUsable) CheckList(context.Context, string, string) (s assess.ListStatus) { return s }

func TestHostsArePreparedForNewConfigurations(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		cloud := &imageCloud{Cloud: cloudWithHosts(t, simHosts{"h1": {Zone: "default"}, "h2": {Zone: "default"}}), missing: "v2"}
		f := newFixture(t, options{cloud: cloud})
		f.scheduler.Checks = allUsable{}
		f.lead()
		defer f.resign()
		f.must(func(tx *fsm.Tx) error {
			_, _, err := f.ops.CreateConfiguration(tx, control.CreateConfigurationRequest{
				Namespace: "default", NewMeta: control.NewMeta{ID: "app"}, Template: autoscaling.Template{Provider: "sim", Image: "v1"},
			})
			return err
		})
		g := f.group("web", 1, nil)
		time.Sleep(10 * time.Minute)
		if got := cloud.take(); !slices.Equal(got, []string{"h1 v1", "h2 v1"}) {
			t.Errorf("prepared %q, want each host once", got)
		}
		f.must(func(tx *fsm.Tx) error {
			_, _, err := f.ops.UpdateConfiguration(tx, control.UpdateConfigurationRequest{
				Name:     control.ConfigurationName{Namespace: "default", ID: "app"},
				Template: autoscaling.Template{Provider: "sim", Image: "v2"},
			})
			return err
		})
		f.eventually(2*time.Minute+time.Second, "the group says so", func() bool {
			return f.condition(g, autoscaling.ConditionDependencyMissing) == "host h1: no image v2; host h2: no image v2"
		})
		cloud.mu.Lock()
		cloud.missing = ""
		cloud.mu.Unlock()
		f.eventually(3*time.Minute, "the condition ends", func() bool {
			return f.condition(g, autoscaling.ConditionDependencyMissing) == ""
		})
	})
}

func TestPreparerRestsWhileNothingChanges(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		cloud := &imageCloud{Cloud: cloudWithHosts(t, simHosts{"h1": {Zone: "default"}})}
		f := hostedBy(t, cloud)
		f.lead()
		defer f.resign()
		time.Sleep(time.Minute)
		term := newTerm(f.scheduler, providers.Fence{})
		term.observed["sim"].shown = map[string]watchedHost{"h1": {listed: true}}
		able := map[string]providers.Preparer{"sim": cloud}
		looks := func() bool { return term.preparer.refresh(able) }
		if !looks() || looks() {
			t.Error("it looks again although nothing has changed")
		}
		f.group("web", 1, nil)
		if !looks() || looks() {
			t.Error("a new group is not seen once")
		}
		time.Sleep(time.Minute) // an instance enters service
		if looks() {
			t.Error("instances say nothing about versions")
		}
		term.observed["sim"].shown["h2"] = watchedHost{listed: true}
		if !looks() {
			t.Error("a new host is not seen")
		}
	})
}
