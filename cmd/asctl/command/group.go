package command

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/asctl/as/cmd/asctl/resource"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

func groupVerbs() []verb {
	group := nameIn("name", resource.Groups)
	return slices.Concat(capacityVerbs(group), stateVerbs(group), refreshVerbs(group), []verb{releaseVolumeVerb(group), requestsVerb()})
}

func capacityVerbs(group argument) []verb {
	return []verb{
		{
			name: "set-desired", short: "Set the desired capacity of a group",
			examples: []string{"group set-desired web 5 --wait"},
			method:   "SetDesiredCapacity",
			args:     []argument{group, valueIn("N", resource.Field{Path: "desired_capacity"})},
			flags:    []resource.Field{honorCooldown},
			show:     showResized,
			check: func(c *call) error {
				if n := c.request.(*pb.SetDesiredCapacityRequest).GetDesiredCapacity(); n < 0 {
					return fmt.Errorf("desired capacity must not be negative, got %d", n)
				}
				return nil
			},
		},
		{
			name: "adjust", short: "Change the capacity of a group once, as a rule does",
			long: "ADJUSTMENT is one of\n" +
				"  +2, -2      add or remove instances\n" +
				"  +10%, -10%  add or remove a percentage of desired capacity\n" +
				"  =5          set desired capacity\n" +
				"  =50%        set desired capacity to a percentage of its value",
			examples: []string{"group adjust web +2", "group adjust web -10%"},
			method:   "AdjustGroup",
			args:     []argument{group, {label: "ADJUSTMENT", optional: true, read: readAdjustment}},
			flags: []resource.Field{
				{Flag: "adjustment", Path: "adjustment",
					Usage: "number of instances, or percentage, instead of ADJUSTMENT; negative to remove instances"},
				{Flag: "adjustment-type", Path: "adjustment_type",
					Usage: "meaning of --adjustment (default CHANGE_IN_CAPACITY)"},
				{Flag: "min-adjustment-magnitude", Path: "min_adjustment_magnitude",
					Usage: "smallest number of instances that a change by percentage adds or removes"},
				honorCooldown,
			},
			check: checkAdjustment, show: showResized,
		},
		overrideVerb(group),
	}
}

func stateVerbs(group argument) []verb {
	processes := valuesIn("PROCESS", resource.Field{Path: "processes"})
	return []verb{
		pauseVerb(group),
		{
			name: "resume", short: "End the pause of a group and its cooldown",
			examples: []string{"group resume web"},
			method:   "ResumeGroup", args: []argument{group}, show: showResumed,
		},
		{
			name: "suspend-processes", aliases: []string{"suspend"}, short: "Suspend processes of a group",
			examples: []string{"group suspend-processes web LAUNCH ALARM"},
			method:   "SuspendProcesses", args: []argument{group, processes}, done: "processes suspended",
		},
		{
			name: "resume-processes", short: "Resume suspended processes of a group",
			examples: []string{"group resume-processes web LAUNCH ALARM"},
			method:   "ResumeProcesses", args: []argument{group, processes}, done: "processes resumed",
		},
		{
			name: "reconcile", short: "Compare the machines, access lists and pools of a group with what is recorded",
			long: "What was changed outside of AS is repaired at once. `asctl event watch` shows it as DRIFT_REPAIRED,\n" +
				"MACHINE_LOST or ORPHAN_FOUND.",
			examples: []string{"group reconcile web"},
			method:   "ReconcileGroup", args: []argument{group}, done: "being reconciled",
		},
		{
			name: "rebalance", short: "Distribute the instances of a group evenly over its zones",
			long:     "New instances are launched in the emptiest zones before others are removed from the fullest.",
			examples: []string{"group rebalance web --wait"},
			method:   "RebalanceGroup", args: []argument{group}, flags: []resource.Field{honorCooldown},
		},
	}
}

// showResumed also names the processes that stay suspended: another command resumes them.
func showResumed(ctx context.Context, c *call, m proto.Message) error {
	done := "resumed"
	if still := m.(*pb.Group).SuspendedProcesses; len(still) > 0 {
		var names []string
		for _, process := range still {
			names = append(names, process.String())
		}
		done += fmt.Sprintf("; still suspended: %s (%s)",
			strings.Join(names, ", "), resource.CommandOn(resource.NameOf(m), "group resume-processes", names...))
	}
	return c.ShowChanged(ctx, resource.Groups, m, done)
}

// readAdjustment reads +2, -2, 2, +10%, =5 or =50%.
func readAdjustment(c *call, words []string) error {
	r := c.request.(*pb.AdjustGroupRequest)
	if r.Adjustment != nil || r.AdjustmentType != 0 {
		return errors.New("ADJUSTMENT cannot be combined with --adjustment or --adjustment-type")
	}
	number, exact := strings.CutPrefix(words[0], "=")
	number, percent := strings.CutSuffix(number, "%")
	n, err := resource.ParseInt32(number)
	if err != nil {
		return fmt.Errorf("%q is not an adjustment, such as +2, -10%% or =5", words[0])
	}
	r.Adjustment = proto.Int32(n)
	switch {
	case exact && percent:
		r.AdjustmentType = pb.Rule_EXACT_PERCENT
	case exact:
		r.AdjustmentType = pb.Rule_EXACT_CAPACITY
	case percent:
		r.AdjustmentType = pb.Rule_PERCENT_CHANGE_IN_CAPACITY
	}
	return nil
}

func checkAdjustment(c *call) error {
	r := c.request.(*pb.AdjustGroupRequest)
	if r.Adjustment == nil {
		return errors.New("an adjustment is required, such as +2, -10% or =5")
	}
	if r.AdjustmentType == 0 {
		r.AdjustmentType = pb.Rule_CHANGE_IN_CAPACITY
	}
	return nil
}

func releaseVolumeVerb(group argument) verb {
	return verb{
		name: "release-volume", short: "Let an exclusive group start on another host, without the data of its volumes",
		long: "The group moves only if its host cannot take it, as in a drain. No volume is deleted.\n" +
			"It may also start empty although a volume that no host has is in the backups. For that, it need not exist yet.",
		examples: []string{"group release-volume redis"}, method: "ReleaseVolume", args: []argument{group},
		run: func(ctx context.Context, c *call) error {
			if err := c.Confirm(ctx, "The data stay behind, and do not move with the group. Release its volumes?"); err != nil {
				return err
			}
			return verb{method: "ReleaseVolume", show: showReleased}.execute(ctx, c)
		},
	}
}

func showReleased(ctx context.Context, c *call, g proto.Message) error {
	exists := g.(*pb.Group).State != pb.Group_STATE_UNSPECIFIED
	c.Flags.Wait = c.Flags.Wait && exists
	return c.ShowChanged(ctx, resource.Groups, g, "released from its volumes")
}

// showResized shows the activity of a verb that sets the desired capacity.
func showResized(ctx context.Context, c *call, m proto.Message) error {
	activity := m.(*pb.Activity)
	if err := c.ShowStarted(ctx, activity); err != nil {
		return err
	}
	c.OfferOverride(ctx, activity)
	return nil
}
