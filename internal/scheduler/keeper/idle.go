package keeper

import (
	"context"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/disruption"
	"github.com/asctl/as/internal/core/moves"
	"github.com/asctl/as/internal/providers"
)

// awaitIdle returns "" once no instance of the groups is busy. If ctx ends first, it names one that is. It tells waiting
// whom it waits for.
func (t *Term) awaitIdle(ctx context.Context, waiting func(note.Note), groups ...autoscaling.UID) note.Note {
	for told := note.Note(""); ; { // it ends with ctx
		r := t.State.View().Reader
		var instances []*autoscaling.Instance
		for _, group := range groups {
			instances = slices.AppendSeq(instances, r.Instances(group))
		}
		why := t.Answers.DescribeBusy(r, slices.Values(instances), disruption.WriterStop, t.Now())
		if why == "" || providers.Pause(ctx, moveInterval) != nil {
			return why
		}
		if why != told {
			told = why
			waiting(why)
		}
	}
}

// awaitIdle keeps a move from stopping busy instances. A restore does not wait: its instances may be too broken to
// answer, and they may finish like any that must go.
func (s *moveStep) awaitIdle(ctx context.Context) note.Note {
	if s.m.IsRestore() {
		return ""
	}
	var groups []autoscaling.UID
	for _, g := range s.m.Groups(s.t.State.View().Reader) {
		groups = append(groups, g.UID)
	}
	ctx, cancel := context.WithTimeout(ctx, max(s.m.IdleDeadline().Sub(s.t.Now()), s.t.CallTimeout))
	defer cancel()
	return s.t.awaitIdle(ctx, func(why note.Note) { _ = s.t.advanceMove(ctx, s.m, moves.Waits(why)) }, groups...)
}
