package command

import (
	"context"
	"errors"
	"strings"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	"github.com/asctl/as/cmd/asctl/app"
	"github.com/asctl/as/cmd/asctl/changeset"
	"github.com/asctl/as/cmd/asctl/output"
	"github.com/asctl/as/cmd/asctl/resource"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

func getVerb(k *resource.Kind) verb {
	var named []string
	return verb{
		name: "get", short: "Show one or more " + k.Plural(), examples: []string{k.Noun + " get " + k.Example.Name},
		args: []argument{namesTo(k, &named)}, stale: true, watches: true,
		run: func(ctx context.Context, c *call) error {
			read := func(ctx context.Context) ([]proto.Message, error) { return readAll(ctx, c, k, named) }
			if c.Flags.Watch {
				return c.Watch(ctx, named[0], k, read)
			}
			items, missing := read(ctx)
			if len(items) == 0 {
				return missing
			}
			if activity, ok := items[0].(*pb.Activity); ok && c.Flags.Wait && len(items) == 1 {
				return c.ShowFollowed(ctx, activity)
			}
			for i, m := range items {
				if k != resource.Groups || !c.Flags.Wait {
					break
				}
				g, err := m.(*pb.Group), error(nil)
				if resource.RefreshRuns(g.Refresh) {
					g, err = c.WaitForRefresh(ctx, g, goalOf(g.Refresh))
				}
				if err == nil {
					err = changeset.NotRolledOut(g) // the same verdict, however late the wait has started
				}
				if err != nil {
					return err
				}
				if items[i], err = c.WaitForGroup(ctx, g, app.Goal{}); err != nil {
					return err
				}
			}
			return errors.Join(c.ShowAll(k, items), missing)
		},
	}
}

// readAll reads resources by their names. It returns those that exist, and an error that names the others.
func readAll(ctx context.Context, c *call, k *resource.Kind, names []string) ([]proto.Message, error) {
	conn, err := c.Connect()
	if err != nil {
		return nil, err
	}
	var items []proto.Message
	var missing error
	for _, name := range names {
		m, err := k.Get(ctx, conn, name, c.consistency())
		switch {
		case status.Code(err) == codes.NotFound:
			missing = errors.Join(missing, err)
		case err != nil:
			return nil, err
		default:
			items = append(items, m)
		}
	}
	return items, missing
}

func describeVerb(k *resource.Kind) verb {
	named := ""
	return verb{
		name: "describe", short: "Show everything about " + k.Singular(),
		examples: []string{k.Noun + " describe " + k.Example.Name},
		args:     []argument{nameTo(k, &named)}, stale: true,
		run: func(ctx context.Context, c *call) error {
			items, err := readAll(ctx, c, k, []string{named})
			if err != nil {
				return err
			}
			if c.AsDocument() || c.Flags.Format == output.Name {
				return c.Printer().One(items[0], k.Columns)
			}
			d := output.NewDescription(c.Out, c.Now())
			images, notes := c.readImages(ctx, items)
			k.DescribeWith(d, items[0], images)
			defer c.tellPerson(notes)
			switch k {
			case resource.Groups:
				if err := describeChildren(ctx, c, d, named); err != nil {
					return err
				}
			case resource.Instances:
				describeLog(ctx, c, d, named)
			}
			return d.Flush()
		},
	}
}

// activitiesDescribed is the number of activities in the description of a group.
const activitiesDescribed = 5

// describeChildren adds what belongs to a group to its description.
func describeChildren(ctx context.Context, c *call, d *output.Description, group string) error {
	conn, err := c.Connect()
	if err != nil {
		return err
	}
	for _, k := range []*resource.Kind{resource.Rules, resource.AlarmTasks, resource.ScheduledTasks, resource.Hooks, resource.Activities} {
		title, limit := strings.ToUpper(k.Plural()[:1])+k.Plural()[1:], 0
		if k == resource.Activities {
			title, limit = "Last activities", activitiesDescribed
		}
		_, items, err := k.List(ctx, conn, resource.Query{Parent: group, Consistency: c.consistency()}, limit)
		if err != nil {
			return err
		}
		if len(items) > 0 {
			d.Table(title, output.Rows(items, k.Columns, false, d.Now))
		}
	}
	return nil
}
