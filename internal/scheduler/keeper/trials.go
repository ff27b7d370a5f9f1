package keeper

import (
	"cmp"
	"context"
	"errors"
	"sync"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/backups"
	"github.com/asctl/as/internal/core/inspect"
	"github.com/asctl/as/internal/core/moves"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
)

// trialTimeout is that of a backup's job.
const trialTimeout = 12 * time.Hour

// tryBackups runs the trials that are due, one at a time. It wakes up at events, since a request comes with one.
func (t *Term) tryBackups(ctx context.Context) {
	changes := t.State.Subscribe().OnlyEvents()
	defer changes.Close()
	var checked time.Time
	for providers.Pause(ctx, moveInterval) == nil {
		if r := t.State.View().Reader; time.Since(checked) >= scheduleInterval || hasPendingTrial(r) {
			checked = time.Now()
			if next := backups.NextTrial(r, t.Now()); next != nil {
				(&trial{Trial: next, t: t}).run(ctx)
				continue
			}
		}
		select {
		case <-ctx.Done():
		case <-changes.Ready:
		case <-time.After(scheduleInterval):
		}
	}
}

func hasPendingTrial(r fsm.Reader) bool {
	for record := range r.BackupRecords() {
		if backups.IsTrialPending(record.Trial) {
			return true
		}
	}
	return false
}

// trial is one leader's attempt. The next leader repeats one that the term's end has interrupted.
type trial struct {
	*backups.Trial
	t *Term
}

func (a *trial) run(term context.Context) {
	ctx, cancel := context.WithCancelCause(term)
	var watching sync.WaitGroup
	watching.Go(func() { cancel(a.awaitObstacle(ctx)) })
	err := a.restore(ctx)
	if err != nil {
		err = cmp.Or(context.Cause(ctx), err)
	}
	cancel(nil)
	watching.Wait()
	hasResult := err == nil || isNotRestorable(err)
	_ = a.t.recordOutcome(term, func(tx *fsm.Tx) { // else it stays pending
		if hasResult {
			a.End(tx, err)
		} else {
			a.GiveUp(tx, err)
		}
	})
}

func isNotRestorable(err error) bool { return errors.As(err, &providers.NotRestorable{}) }

func (a *trial) awaitObstacle(ctx context.Context) (err error) {
	for err == nil {
		err = cmp.Or(providers.Pause(ctx, time.Second), a.Obstacle(a.t.State.View().Reader))
	}
	return err
}

// restore goes through the hosts until one has a result.
func (a *trial) restore(ctx context.Context) (err error) {
	defer recovered(&err)
	ctx, cancel := context.WithTimeout(ctx, trialTimeout)
	defer cancel()
	source, err := a.choose(ctx)
	if err != nil {
		return err
	}
	neededBytes := max(a.liveSize(ctx), a.Backup.SizeBytes)
	var first error
	for _, host := range a.Hosts(a.t.State.View().Reader, a.t.Now()) {
		err := a.restoreOn(ctx, host, source, neededBytes)
		if err == nil || isNotRestorable(err) {
			return err
		}
		first = cmp.Or(first, err)
	}
	return cmp.Or(first, errors.New("none of your own hosts that the group may use has the memory and the CPU for another of its containers"))
}

func (a *trial) choose(ctx context.Context) (source autoscaling.VolumeSource, _ error) {
	if err := cmp.Or(a.t.record(ctx, a.Begin), a.Obstacle(a.t.State.View().Reader)); err != nil {
		return source, err
	}
	_, catalog, err := a.t.Repository.listAnywhere(ctx, a.t.Repository.readingFence())
	if err != nil {
		return source, err
	}
	err = a.t.Write(ctx, func(tx *fsm.Tx) (err error) {
		source, err = a.Choose(tx, catalog)
		return err
	})
	if err != nil {
		return autoscaling.VolumeSource{}, err
	}
	return source, nil
}

// liveSize returns 0 if the volume's host does not tell it.
func (a *trial) liveSize(ctx context.Context) int64 {
	lister, ok := a.t.Compute[a.Provider].(providers.VolumeLister)
	if !ok {
		return 0
	}
	ctx, cancel := context.WithTimeout(ctx, a.t.CallTimeout)
	defer cancel()
	listed, _ := lister.ListVolumes(ctx, a.Home.Host, providers.VolumeQuery{Names: []string{a.Name}, Sizes: true})
	if len(listed) == 0 || listed[0].SizeBytes == nil {
		return 0
	}
	return *listed[0].SizeBytes
}

func (a *trial) restoreOn(ctx context.Context, host string, source autoscaling.VolumeSource, neededBytes int64) error {
	runner, settings, err := a.t.Repository.runner(a.Provider)
	trier, ok := runner.(providers.RestoreTrier)
	if err != nil || !ok {
		return cmp.Or(err, errors.New("provider "+a.Provider+" cannot try a backup"))
	}
	restore := &moves.Move{
		VolumeMove: autoscaling.VolumeMove{Target: host, Sources: []autoscaling.VolumeSource{source}},
		Provider:   a.Provider, Homes: []*autoscaling.VolumeHome{a.Home},
	}
	volumes, err := inspect.RestoredVolumes(a.t.State.View().Reader, restore, a.t.OpenSecret, a.t.Now())
	if err != nil {
		return err
	}
	err = trier.TryRestore(ctx, a.t.Fence, settings, providers.RestoreTrial{Host: host, Volume: volumes[0], NeededBytes: neededBytes})
	return a.t.masker().RestoreFailure(restore, err)
}
