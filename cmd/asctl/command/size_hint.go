package command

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

// showResized shows the activity of a verb that sets the desired capacity.
func showResized(ctx context.Context, c *call, m proto.Message) error {
	activity := m.(*pb.Activity)
	if err := c.ShowStarted(ctx, activity); err != nil {
		return err
	}
	c.noteSizeIsTemporary(ctx, activity.Group)
	return nil
}

// noteGivenSize follows the change of the named resource. given has the fields that the user set.
func (c *call) noteGivenSize(ctx context.Context, name string, given proto.Message) {
	switch m := given.(type) {
	case *pb.Group:
		if m.DesiredCapacity != nil {
			c.noteSizeIsTemporary(ctx, name)
		}
	case *pb.ScheduledTask:
		if sizes := m.GetCapacity(); sizes != nil && sizes.DesiredCapacity != nil {
			group, _ := resource.SplitName(name)
			c.noteSizeIsTemporary(ctx, group)
		}
	}
}

// noteSizeIsTemporary warns that a rule of the group will replace a desired capacity. The change has been made, so a
// failure to read the rules costs only the note.
func (c *call) noteSizeIsTemporary(ctx context.Context, group string) {
	conn, err := c.Connect()
	if err != nil || c.Flags.FormatGiven {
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
		if window == nil || !r.GetEnabled() || r.GetMode() == pb.Rule_OBSERVE || r.GetTargetTracking().GetDisableScaleIn() {
			continue
		}
		c.Note("note: rule %s sets the capacity of this group, and may replace this size after %s; "+
			"to keep a size, set min_size (--min) or create a window rule", resource.ShortName(r.Name), output.Span(window))
		return
	}
}
