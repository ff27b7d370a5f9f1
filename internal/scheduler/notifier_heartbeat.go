package scheduler

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/plan"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
)

// heartbeatRetry is the longest pause after a heartbeat that failed, unless the receiver asks for a longer one.
const heartbeatRetry = 30 * time.Second

// heartbeat is the goroutine for one revision of a target.
type heartbeat struct {
	revision uint64
	stop     func()
}

// sendHeartbeats keeps a goroutine for each target with a heartbeat. Heartbeats bypass the outbox: one that is sent late
// would hide the time in which the cluster was dead.
func (t *term) sendHeartbeats(ctx context.Context) {
	changes := t.State.Subscribe().OnlyTargets()
	defer changes.Close()
	var senders sync.WaitGroup
	defer senders.Wait()
	running := map[autoscaling.UID]heartbeat{}
	follow := func(uid autoscaling.UID) {
		target := t.State.View().NotificationTarget(uid)
		if h, runs := running[uid]; runs {
			if target != nil && target.Revision == h.revision {
				return
			}
			h.stop()
			delete(running, uid)
		}
		if target == nil || target.Heartbeat == 0 || target.Disabled {
			return
		}
		own, stop := context.WithCancel(ctx)
		running[uid] = heartbeat{revision: target.Revision, stop: stop}
		senders.Go(func() { t.beatFor(own, target) })
	}
	followAll := func() {
		for uid := range running {
			follow(uid)
		}
		for target := range t.State.View().NotificationTargets("") {
			follow(target.UID)
		}
	}
	followAll()
	for {
		select {
		case <-ctx.Done():
			return
		case <-changes.Ready:
		}
		change := changes.Take()
		if change.All {
			followAll()
		}
		for _, uid := range change.Targets {
			follow(uid)
		}
	}
}

// beatFor sends a heartbeat now, and then at the target's interval until ctx ends.
func (t *term) beatFor(ctx context.Context, target *autoscaling.NotificationTarget) {
	name := target.Namespace + "/" + target.ID
	wasFailing := false
	for {
		began := time.Now()
		err := t.beat(ctx, target)
		if ctx.Err() != nil {
			return
		}
		switch {
		case err != nil && !wasFailing:
			t.log.Warn("heartbeat not delivered", "target", name, "error", err)
		case err == nil && wasFailing:
			t.log.Info("heartbeat delivered again", "target", name)
		}
		wasFailing = err != nil
		if providers.Pause(ctx, heartbeatPause(target.Heartbeat, err)-time.Since(began)) != nil {
			return
		}
	}
}

func heartbeatPause(interval time.Duration, err error) time.Duration {
	if err == nil {
		return interval
	}
	pause := min(interval, heartbeatRetry)
	if refused, ok := errors.AsType[*providers.Error](err); ok {
		return max(pause, refused.RetryAfter)
	}
	return pause
}

// beat sends one heartbeat if the leader works: its loop over groups turns, and a majority confirms its writer.
func (t *term) beat(ctx context.Context, target *autoscaling.NotificationTarget) (err error) {
	defer recovered(&err)
	turned := make(chan struct{})
	t.post(func(context.Context) { close(turned) })
	select {
	case <-ctx.Done():
		return ctx.Err()
	case <-turned:
	}
	if err := t.record(ctx, func(*fsm.Tx) {}); err != nil {
		return err
	}
	to, err := plan.OpenEndpoint(t.State.View().Reader, target, t.Now(), t.OpenSecret)
	if err != nil {
		return err
	}
	return t.Notifier.Notify(ctx, to, providers.Notice{})
}
