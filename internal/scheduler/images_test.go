package scheduler

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/sys/bubble"
	"github.com/asctl/as/test/tier"
)

func (c *faultyCloud) PruneImages(_ context.Context, _ string, needed []string, _ time.Time) error {
	c.needed.Store(strings.Join(needed, " "))
	return nil
}

func TestHostsKeepTheImagesOfInstancesAndRollbacks(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		cloud := &faultyCloud{Cloud: cloudWithHosts(t, simHosts{"h1": {Zone: "default", Instances: 9}})}
		f := newFixture(t, options{cloud: cloud})
		f.lead()
		defer f.resign()
		f.must(func(tx *fsm.Tx) error {
			_, _, err := f.ops.CreateConfiguration(tx, control.CreateConfigurationRequest{
				Namespace: "default", NewMeta: control.NewMeta{ID: "app"}, Template: autoscaling.Template{Provider: "sim"},
			})
			return err
		})
		f.group("web", 0, nil)
		write := func(image string) {
			f.must(func(tx *fsm.Tx) error {
				_, _, err := f.ops.UpdateConfiguration(tx, control.UpdateConfigurationRequest{
					Name:     control.ConfigurationName{Namespace: "default", ID: "app"},
					Template: autoscaling.Template{Provider: "sim", Image: image},
				})
				return err
			})
		}
		refresh := func(tx *fsm.Tx) error {
			_, err := f.ops.RefreshGroup(tx, control.RefreshGroupRequest{Name: control.GroupName{Namespace: "default", ID: "web"}})
			return err
		}
		want := func(images string) {
			t.Helper()
			time.Sleep(15 * time.Minute)
			if got := cloud.needed.Load(); got != images {
				t.Errorf("needed: %q, want %q", got, images)
			}
		}
		write("v1")
		f.setDesired("web", 1)
		want("v1")
		write("v2")
		write("v3")
		want("v1 v3")
		f.must(refresh)
		want("v1 v3")
		write("v4")
		f.must(refresh)
		want("v3 v4")
	})
}
