package scheduler

import (
	"context"
	"errors"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/sys/bubble"
	"github.com/asctl/as/test/tier"
)

// loginCloud records the pull secrets of its calls in the place of images.
type loginCloud struct{ imageCloud }

func (c *loginCloud) Prepare(ctx context.Context, _ string, spec providers.MachineSpec) error {
	return c.imageCloud.Prepare(ctx, "prepare", providers.MachineSpec{Image: spec.PullSecret.Value})
}

func (c *loginCloud) EnsureAll(ctx context.Context, f providers.Fence, specs []providers.MachineSpec) []providers.Result {
	_ = c.imageCloud.Prepare(ctx, "ensure", providers.MachineSpec{Image: specs[0].PullSecret.Value})
	return c.Cloud.EnsureAll(ctx, f, specs)
}

func TestPullsWaitForTheKeyOfTheirSecret(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		cloud := &loginCloud{imageCloud{Cloud: cloudWithHosts(t, simHosts{"h1": {Zone: "default"}})}}
		f := newFixture(t, options{cloud: cloud})
		var hasKey atomic.Bool
		f.scheduler.OpenSecret = func(_, _ string, sealed []byte) (string, error) {
			if !hasKey.Load() {
				return "", errors.New("no key")
			}
			return string(sealed), nil
		}
		f.lead()
		defer f.resign()
		f.must(func(tx *fsm.Tx) error {
			tx.PutSecret(&autoscaling.Secret{Namespace: "default", ID: "login", Sealed: []byte("a:b")})
			_, _, err := f.ops.CreateConfiguration(tx, control.CreateConfigurationRequest{
				Namespace: "default", NewMeta: control.NewMeta{ID: "app"},
				Template: autoscaling.Template{Provider: "sim", ImagePullSecret: "login"},
			})
			return err
		})
		f.group("web", 1, nil)
		time.Sleep(10 * time.Second)
		hasKey.Store(true)
		time.Sleep(2 * time.Minute)
		if got := cloud.take(); !slices.Equal(got, []string{"ensure a:b", "prepare a:b"}) {
			t.Errorf("the provider got %q", got)
		}
	})
}
