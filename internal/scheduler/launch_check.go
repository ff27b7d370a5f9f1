package scheduler

import (
	"context"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/inspect"
	"github.com/asctl/as/internal/core/plan"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
)

func (l *lane) newLaunchCheck(v fsm.View) *inspect.LaunchCheck {
	_, keeps := l.compute.(providers.VolumeKeeper)
	check := &inspect.LaunchCheck{Reader: v.Reader, Policy: l.t.Operations.Ownership, Now: l.t.Now(), KeepsVolumes: keeps}
	if _, restores := l.compute.(providers.BackupRunner); restores {
		check.Repository = l.t.repository.ID()
	}
	return check
}

// passes reports whether the effect's call is to be made. If not, it has finished the effect.
func (l *lane) passes(ctx context.Context, check *inspect.LaunchCheck, m plan.Machine) bool {
	if !check.Applies(m) {
		return true
	}
	ctx, cancel := context.WithTimeout(ctx, l.t.callTimeout(l.compute))
	defer cancel()
	verdict := check.Judge(m, l.t.engines(ctx, l.compute))
	if verdict.Warning != nil {
		l.t.reporter.report(fact{apply: verdict.Warning})
	}
	if verdict.Instead != nil {
		l.finish(m, verdict.Instead)
	}
	return verdict.Instead == nil
}

// checkStarts returns the effects without the starts that do not pass. Launches are checked once they have a host.
func (l *lane) checkStarts(ctx context.Context, v fsm.View, effects []plan.Machine) []plan.Machine {
	if len(effects) == 0 || effects[0].Action == plan.Ensure {
		return effects
	}
	check := l.newLaunchCheck(v)
	return slices.DeleteFunc(effects, func(m plan.Machine) bool { return !l.passes(ctx, check, m) })
}

func (t *term) engines(ctx context.Context, compute providers.Compute) inspect.Engines {
	list := func(host string, query providers.VolumeQuery) ([]providers.Volume, error) {
		lister, ok := compute.(providers.VolumeLister)
		if !ok {
			return nil, nil
		}
		ctx, cancel := context.WithTimeout(ctx, t.Limits.CallTimeout)
		defer cancel()
		return lister.ListVolumes(ctx, host, query)
	}
	return inspect.Engines{
		Machines: func(host string) ([]providers.Machine, error) {
			ctx, cancel := context.WithTimeout(ctx, t.callTimeout(compute))
			defer cancel()
			listing, err := compute.List(ctx, host, t.fence.Cluster)
			return listing.Machines, err
		},
		Volumes: list,
		ImageVolumes: func(i *autoscaling.Instance, v *autoscaling.ConfigurationVersion) ([]string, error) {
			image, err := t.images.fetch(ctx, i, v)
			return image.Volumes, err
		},
	}
}

// adoptVolumes records the rights of the groups that have named volumes before state level 4. A restore, which may
// bring such groups back, starts a new term.
func (t *term) adoptVolumes(context.Context) {
	policy := t.Operations.Ownership
	if len(policy.Volumes) == 0 {
		return
	}
	view := t.State.View()
	for g := range view.Groups("") {
		if policy.LacksRights(view.Reader, g) {
			t.reporter.report(fact{apply: func(tx *fsm.Tx) { policy.AdoptVolumes(tx, g.UID) }})
		}
	}
}
