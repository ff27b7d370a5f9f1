package scheduler

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess/versions"
	"github.com/asctl/as/internal/core/plan"
	"github.com/asctl/as/internal/core/reports"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
)

const (
	keepInterval = 10 * time.Second
	keepTimeout  = time.Minute
	pruneRounds  = 12 // images are pruned in one of so many rounds
)

// keepHosts finds out when the provider's broken hosts work again, and tells its hosts which images are needed.
func (t *term) keepHosts(ctx context.Context, provider string, keeper providers.HostKeeper) {
	for round := 1; providers.Pause(ctx, keepInterval) == nil; round++ {
		v := t.State.View()
		needed := sync.OnceValue(func() []string { return neededImages(v.Reader, provider) })
		calling, cancel := context.WithTimeout(ctx, keepTimeout)
		var calls sync.WaitGroup
		for _, host := range t.observed[provider].responding() {
			calls.Go(func() {
				if v.Host(provider, host).IsBroken() && keeper.CheckHost(calling, host) == nil {
					t.reporter.report(fact{apply: func(tx *fsm.Tx) { reports.RecordHostRepaired(tx, provider, host) }})
				}
				if round%pruneRounds != 0 {
					return
				}
				if err := keeper.PruneImages(calling, host, needed(), t.Now().Std()); err != nil {
					t.log.Warn("old images are not removed", "provider", provider, "host", host, "error", err)
				}
			})
		}
		calls.Wait()
		cancel()
	}
}

// checkPublishing records a host as broken if it cannot publish ports. It returns an error if that stays unknown.
func (t *term) checkPublishing(ctx context.Context, provider, host string) error {
	keeper, ok := t.Compute[provider].(providers.HostKeeper)
	if !ok || t.State.View().Host(provider, host).IsBroken() {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, keepTimeout)
	defer cancel()
	err := keeper.CheckPublishing(ctx, host)
	if broken := plan.HostBroken(provider, host, err); broken != nil {
		return t.record(ctx, broken)
	}
	return err
}

// neededImages returns the images of groups, instances and rollbacks, and those of the newest versions, which hosts
// pull beforehand.
func neededImages(r fsm.Reader, provider string) []string {
	images := map[string]bool{}
	addTag := func(v *autoscaling.ConfigurationVersion) {
		if v != nil && v.Template.Provider == provider {
			images[v.Template.Image] = true
		}
	}
	for c := range r.Configurations("") {
		addTag(r.ConfigurationVersion(c.UID, c.Latest))
	}
	for g := range r.LiveGroups() {
		for _, v := range versions.RetainedVersions(r, g) {
			addTag(v)
			if v.Template.Provider == provider {
				for _, digest := range pinnedDigests(g, v) {
					images[v.Template.Image+"@"+digest] = true
				}
			}
		}
	}
	return slices.Sorted(maps.Keys(images))
}
