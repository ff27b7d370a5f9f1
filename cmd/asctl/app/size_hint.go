package app

import (
	"cmp"
	"context"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/asctl/as/cmd/asctl/output"
	"github.com/asctl/as/cmd/asctl/resource"
	"github.com/asctl/as/internal/autoscaling"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// hintTimeout bounds how long a command that has succeeded waits for the rules.
const hintTimeout = 5 * time.Second

// NoteGivenSize follows the change of the named resource. given has the fields that the user set.
func (a *App) NoteGivenSize(ctx context.Context, name string, given proto.Message) {
	switch m := given.(type) {
	case *pb.Group:
		if m.DesiredCapacity != nil {
			a.NoteSizeIsTemporary(ctx, name)
		}
	case *pb.ScheduledTask:
		if sizes := m.GetCapacity(); sizes != nil && sizes.DesiredCapacity != nil {
			group, _ := resource.SplitName(name)
			a.NoteSizeIsTemporary(ctx, group)
		}
	}
}

// NoteSizeIsTemporary warns that a rule of the group will replace a desired capacity. The change has been made, so a
// failure to read the rules costs only the note.
func (a *App) NoteSizeIsTemporary(ctx context.Context, group string) {
	conn, err := a.Connect()
	if err != nil || a.Flags.FormatGiven {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, hintTimeout)
	defer cancel()
	_, rules, _ := resource.Rules.List(ctx, conn, resource.Query{Parent: group}, 0)
	for _, m := range rules {
		r := m.(*pb.Rule)
		window := cmp.Or(r.GetTargetTracking().GetScaleInWindow(), r.GetLoad().GetScaleInWindow())
		if r.GetLatency() != nil {
			window = durationpb.New(autoscaling.DefaultScaleInWindow)
		}
		if r.GetLoad() != nil && window == nil {
			window = durationpb.New(autoscaling.ShortestAutoWindow)
		}
		if window == nil || !r.GetEnabled() || r.GetMode() == pb.Rule_OBSERVE || r.GetTargetTracking().GetDisableScaleIn() {
			continue
		}
		a.Note("note: rule %s sets the capacity of this group, and may replace this size after %s; "+
			"to keep a size, set min_size (--min) or create a window rule", resource.ShortName(r.Name), output.Span(window))
		return
	}
}
