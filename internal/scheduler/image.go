package scheduler

import (
	"context"
	"slices"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/plan"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
)

// resolvesImage reports whether it has finished the launch's effect by resolving the tag of its image. The launch is
// repeated when the digest is written, so no machine is created from an image that the next leader does not know.
func (l *lane) resolvesImage(ctx context.Context, v fsm.View, m plan.Machine, spec providers.MachineSpec) bool {
	resolver, ok := l.compute.(providers.ImageResolver)
	if !ok || !m.MustResolveImage(v.Reader) {
		return false
	}
	began := time.Now()
	calling, cancel := context.WithTimeout(ctx, l.t.Limits.LaunchTimeout)
	defer cancel()
	image, err := resolver.ResolveImage(calling, spec.Host, spec)
	if err != nil {
		effects, results := []plan.Machine{m}, []providers.Result{{Err: err}}
		l.receive(effects, results, began)
		l.conclude(ctx, effects, results)
		return true
	}
	if image.Stale != "" { // one host that cannot reach the registry must not decide for all
		l.t.reporter.report(fact{apply: m.ImageStale(image.Stale)})
		return false
	}
	l.breaker.done(true)
	l.finish(m, m.ImageResolved(v.Reader, image))
	// Facts are written in order, so this one follows the pin.
	l.t.reporter.report(fact{apply: func(*fsm.Tx) {}, then: func(context.Context, error) { l.t.preparer.pinned.Store(true) }})
	return true
}

// pinnedDigests returns the images that the group launches for the version, now or after a rollback.
func pinnedDigests(g *autoscaling.Group, v *autoscaling.ConfigurationVersion) []string {
	digests := []string{g.ImageDigest(v)}
	if f := g.Refresh; f != nil && f.EarlierImage.Version.Digest == v.Digest {
		digests = append(digests, f.EarlierImage.ImageDigest)
	}
	return slices.DeleteFunc(digests, func(digest string) bool { return digest == "" })
}
