package command

import (
	"context"
	"errors"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/asctl/as/cmd/asctl/resource"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// orderFlags are the flags that pause and override share. An order is a pause or an override that ends at a set time.
var orderFlags = []resource.Field{
	{Flag: "for", Path: "duration", Usage: "end it after this time, at most 31d"},
	{Flag: "until", Path: "end_time", Usage: "end it at this time, such as 2030-11-29T18:00:00+01:00"},
	{Flag: "reason", Path: "reason", Usage: "why, for others to read; needs --for or --until"},
}

func pauseVerb(group argument) verb {
	return verb{
		name: "pause", short: "Pause a group, so that it starts no new activities",
		long:     "Activities that are in progress finish. Without --for or --until, the pause lasts until `asctl group resume`.",
		examples: []string{"group pause web", "group pause web --for 30m"},
		method:   "PauseGroup", args: []argument{group}, flags: orderFlags,
		check: func(c *call) error {
			if r := c.request.(*pb.PauseGroupRequest); r.Duration != nil || r.Reason != "" {
				return checkOneEnd(c)
			}
			return nil
		},
		show: func(ctx context.Context, c *call, m proto.Message) error {
			done := "paused"
			if order := m.(*pb.Group).TimedPause; order != nil {
				done += " " + resource.DescribeOrder(order)
			}
			return c.ShowChanged(ctx, resource.Groups, m, done)
		},
	}
}

func overrideVerb(group argument) verb {
	var clears bool
	return verb{
		name: "override", short: "Replace the bounds of a group for a time",
		long: "The settings stay as they are, so apply does not undo it. Afterwards the group returns to what its rules ask for,\n" +
			"or else to its earlier size, unless somebody has set another. A new override replaces the one before.",
		examples: []string{`group override web --min 20 --for 2h --reason "sale"`, "group override web --clear"},
		method:   "OverrideGroup", args: []argument{group},
		flags: slices.Concat([]resource.Field{
			{Flag: "min", Path: "min_size", Usage: "lowest desired capacity meanwhile; it also raises a lower maximum"},
			{Flag: "max", Path: "max_size", Usage: "highest desired capacity meanwhile; it also lowers a higher minimum"},
		}, orderFlags),
		setup: func(c *call) { c.command.Flags().BoolVar(&clears, "clear", false, "end the override now") },
		check: func(c *call) error { return checkOverride(c, clears) },
		run: func(ctx context.Context, c *call) error {
			if clears {
				c.request = &pb.ClearGroupOverrideRequest{Name: resource.NameOf(c.request)}
				return verb{method: "ClearGroupOverride", done: "has no override now"}.execute(ctx, c)
			}
			return verb{method: "OverrideGroup", show: showOverridden}.execute(ctx, c)
		},
	}
}

func checkOverride(c *call, clears bool) error {
	r := c.request.(*pb.OverrideGroupRequest)
	switch {
	case clears && slices.ContainsFunc(c.values, (*resource.Value).Given):
		return errors.New("--clear cannot be combined with --min, --max, --for, --until or --reason")
	case clears:
		return nil
	case r.MinSize == nil && r.MaxSize == nil:
		return errors.New("--min, --max or --clear is required")
	}
	return checkOneEnd(c)
}

func checkOneEnd(c *call) error {
	if flags := c.command.Flags(); flags.Changed("for") == flags.Changed("until") {
		return errors.New("either --for or --until is required, such as --for 2h")
	}
	return nil
}

func showOverridden(ctx context.Context, c *call, m proto.Message) error {
	return c.ShowChanged(ctx, resource.Groups, m, "overridden: "+resource.DescribeOverride(m.(*pb.Group).Override))
}
