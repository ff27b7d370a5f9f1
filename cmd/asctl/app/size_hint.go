package app

import (
	"cmp"
	"context"
	"strconv"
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

const keepBySettings = "to keep a size, set min_size (--min) or create a window rule"

// NoteGivenSize follows the change of the named resource. given has the fields that the user set.
func (a *App) NoteGivenSize(ctx context.Context, name string, given proto.Message) {
	switch m := given.(type) {
	case *pb.Group:
		if m.DesiredCapacity != nil {
			a.noteScaleIn(ctx, name, keepBySettings)
		}
	case *pb.ScheduledTask:
		if sizes := m.GetCapacity(); sizes != nil && sizes.DesiredCapacity != nil {
			group, _ := resource.SplitName(name)
			a.noteScaleIn(ctx, group, keepBySettings)
		}
	}
}

// OfferOverride follows an activity that has set the desired capacity. If a rule may undo that, it names the command that
// keeps the size for a time.
func (a *App) OfferOverride(ctx context.Context, set *pb.Activity) {
	offer := func(flag string) string {
		size := strconv.Itoa(int(set.GetToCapacity()))
		return "to keep it for a time: " + resource.CommandOn(set.Group, "group override", flag, size, "--for", "2h")
	}
	if set.GetToCapacity() >= set.GetFromCapacity() {
		a.noteScaleIn(ctx, set.Group, offer("--min"))
		return
	}
	if rules := a.continuousRules(ctx, set.Group); len(rules) > 0 {
		a.Note("note: rule %s sets the capacity of this group, and may raise this size again; %s",
			resource.ShortName(rules[0].Name), offer("--max"))
	}
}

// noteScaleIn warns that a rule of the group will lower a desired capacity.
func (a *App) noteScaleIn(ctx context.Context, group, advice string) {
	for _, r := range a.continuousRules(ctx, group) {
		window := cmp.Or(r.GetTargetTracking().GetScaleInWindow(), r.GetLoad().GetScaleInWindow())
		if r.GetLatency() != nil {
			window = durationpb.New(autoscaling.DefaultScaleInWindow)
		}
		if r.GetLoad() != nil && window == nil {
			window = durationpb.New(autoscaling.ShortestAutoWindow)
		}
		if window == nil || r.GetTargetTracking().GetDisableScaleIn() {
			continue
		}
		a.Note("note: rule %s sets the capacity of this group, and may replace this size after %s; %s",
			resource.ShortName(r.Name), output.Span(window), advice)
		return
	}
}

// continuousRules returns the rules that set the group's capacity by themselves, for a note. The change has been made, so
// a failure to read them costs only that note.
func (a *App) continuousRules(ctx context.Context, group string) (found []*pb.Rule) {
	conn, err := a.Connect()
	if err != nil || a.Flags.FormatGiven {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, hintTimeout)
	defer cancel()
	_, rules, _ := resource.Rules.List(ctx, conn, resource.Query{Parent: group}, 0)
	for _, m := range rules {
		r := m.(*pb.Rule)
		isTriggered := r.GetSimple() != nil || r.GetStep() != nil
		if !isTriggered && r.GetEnabled() && r.GetMode() != pb.Rule_OBSERVE {
			found = append(found, r)
		}
	}
	return found
}
