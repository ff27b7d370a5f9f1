package scheduler

import (
	"context"
	"sync/atomic"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/sys/bubble"
	"github.com/asctl/as/test/tier"
)

// hangingListings is a provider that notices no changes itself, and whose listings can hang.
type hangingListings struct {
	providers.Compute
	hangs atomic.Bool
}

func (h *hangingListings) List(ctx context.Context, host, cluster string) (providers.Listing, error) {
	for h.hangs.Load() {
		if err := providers.Pause(ctx, time.Second); err != nil {
			return providers.Listing{}, err
		}
	}
	return h.Compute.List(ctx, host, cluster)
}

func TestBakeTimeEndsWithAListingThatBeganAfterIt(t *testing.T) {
	tier.Long(t)
	for name, test := range map[string]struct {
		hangs, crashes, changesLeader bool
		want                          autoscaling.RefreshState
	}{
		"the host responds":             {want: autoscaling.RefreshSuccessful},
		"it hangs for a while":          {hangs: true, want: autoscaling.RefreshSuccessful},
		"the leader changes meanwhile":  {hangs: true, changesLeader: true, want: autoscaling.RefreshSuccessful},
		"the machine crashes meanwhile": {hangs: true, crashes: true, want: autoscaling.RefreshRolledBack},
	} {
		t.Run(name, func(t *testing.T) {
			bubble.Test(t, func(t *testing.T) {
				cloud := newCloud(t)
				host := &hangingListings{Compute: cloud}
				f := newFixture(t, options{cloud: host, limits: Limits{ObserveInterval: 7 * time.Second}})
				f.configure()
				f.lead()
				defer f.resign()
				web := f.group("web", 1, withBakeTime(time.Minute))
				f.bakeNewVersion(web)
				time.Sleep(f.View().Group(web).RefreshWaitEnd().Sub(f.Now()) - 10*time.Second)
				if !test.hangs { // it does not wait for the next round
					f.wantRefreshAfter(11*time.Second, web, test.want)
					return
				}
				host.hangs.Store(true)
				if test.crashes {
					kill(t, cloud, f.instances(web)[0].ID)
				}
				f.wantRefreshAfter(15*time.Second, web, autoscaling.RefreshBaking)
				if test.changesLeader {
					f.resign()
					f.lead()
				}
				host.hangs.Store(false)
				f.wantRefreshAfter(2*time.Minute, web, test.want)
			})
		})
	}
}
