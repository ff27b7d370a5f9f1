package scheduler

import (
	"context"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/upkeep"
	"github.com/asctl/as/internal/fsm"
)

// continueActivities writes what the group's activities have still to launch or to remove, unless that
// is under way. It does not hold up decisions about the group.
func (t *term) continueActivities(ctx context.Context, g *groupState) {
	if held := time.Until(g.hold); held > 0 {
		t.wakeIn(g, held)
		return
	}
	if g.continuing {
		return
	}
	g.continuing = true
	t.calls.Go(func() {
		err := t.writePortions(ctx, g.uid)
		t.post(func(context.Context) {
			g.continuing = false
			t.noteOutcome(g, "portions", err)
			t.wakeIn(g, unchangedPause)
		})
	})
}

// writePortions writes the portions that there are, and looks for further ones. It ends
// because each portion leaves less to do, and requests in between are rare.
func (t *term) writePortions(ctx context.Context, group autoscaling.UID) (err error) {
	defer recovered(&err)
	for {
		portions := upkeep.Portions(t.State.View().Reader, t.Operations.Platform, group, t.Now(), t.answers.read)
		if len(portions) == 0 {
			return nil
		}
		if err := t.writeInOrder(ctx, portions); err != nil {
			return err
		}
	}
}

// writeInOrder writes one function after another. A function enters the writer's queue when
// the one before has run, not only when that is committed: the log is kept busy, and other
// changes still get their turn between two functions.
func (t *term) writeInOrder(ctx context.Context, functions []func(*fsm.Tx)) error {
	writes, ctx := errgroup.WithContext(ctx)
	for _, write := range functions {
		ran := make(chan struct{})
		writes.Go(func() error {
			return t.record(ctx, func(tx *fsm.Tx) {
				write(tx)
				close(ran)
			})
		})
		select {
		case <-ran:
		case <-ctx.Done(): // a write failed
			return writes.Wait()
		}
	}
	return writes.Wait()
}
