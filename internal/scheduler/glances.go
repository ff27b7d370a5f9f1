package scheduler

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/plan"
	"github.com/asctl/as/internal/fsm"
)

const (
	// largeGroup is the number of live instances from which on a change of a group leads to a
	// glance at once, and to a pass only later.
	largeGroup = 1000
	// maxGlance bounds the events that are read for glances. A pass finds what older ones say.
	maxGlance = 16 << 10
)

func isLarge(r fsm.Reader, group autoscaling.UID) bool { return r.Counts(group).Live >= largeGroup }

// glance looks at the changed instances of large groups. The events since the last glance name
// them.
func (t *term) glance(ctx context.Context) {
	view := t.State.View()
	var large []autoscaling.UID
	changed := map[autoscaling.UID][]autoscaling.InstanceID{} // nil: the group is not large
	last := view.LastEvent()
	for e := range view.Events(max(t.glanced, last-min(last, maxGlance))) {
		ids, known := changed[e.Group]
		if !known && isLarge(view.Reader, e.Group) {
			ids, large = []autoscaling.InstanceID{}, append(large, e.Group)
		}
		if _, busy := t.busy[e.Instance]; ids != nil && !busy && e.Instance != "" && e.State != autoscaling.InService && !e.State.Final() {
			ids = append(ids, e.Instance) // release looks at those that are busy
		}
		changed[e.Group] = ids
	}
	t.glanced = last
	for _, uid := range large {
		t.glanceAt(ctx, view.Reader, t.group(uid), slices.Compact(changed[uid]))
	}
}

// glanceAt starts what the changed instances of a group need at once.
func (t *term) glanceAt(ctx context.Context, r fsm.Reader, g *groupState, changed []autoscaling.InstanceID) {
	if time.Until(g.hold) > 0 {
		return // the group rests after a failure
	}
	p, err := tryGlance(r, g.uid, t.Now(), changed)
	if err != nil {
		t.complain("glance at group failed", err)
		t.degrade(g, err)
		return
	}
	t.wakeAt(g, p.Wake)
	t.beginLaunches(ctx, g, p.Decisions)
	t.startWork(ctx, g, p)
}

func tryGlance(r fsm.Reader, group autoscaling.UID, now autoscaling.Time, changed []autoscaling.InstanceID) (p *plan.Pass, err error) {
	defer recovered(&err)
	return plan.Glance(r, group, now, changed), nil
}

// beginLaunches writes the decisions of a glance, unless earlier ones are being written: then the
// next pass finds the launches. It does not hold up the decisions of passes, which a group that
// changes all the time would never get to write.
func (t *term) beginLaunches(ctx context.Context, g *groupState, decisions []plan.Decision) {
	if len(decisions) == 0 || g.beginning {
		return
	}
	g.beginning = true
	t.calls.Go(func() {
		var err error
		for _, d := range decisions {
			err = errors.Join(err, t.do(ctx, d.Apply))
		}
		t.post(func(context.Context) {
			g.beginning = false
			t.noteOutcome(g, "launches", err)
		})
	})
}

// startWork starts the work on machines and the portions that a look at the group returned.
func (t *term) startWork(ctx context.Context, g *groupState, p *plan.Pass) {
	for _, m := range p.Machines {
		t.enqueue(ctx, m)
	}
	for _, j := range p.Commands {
		t.followCommand(ctx, j)
	}
	if p.Portions {
		t.continueActivities(ctx, g)
	}
}

// passLater schedules a pass over a large group that has changed. Until then the loop is free
// to continue with the changed instances.
func (t *term) passLater(g *groupState) { t.wakeIn(g, passShare*g.took) }
