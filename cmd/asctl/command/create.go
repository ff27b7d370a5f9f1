package command

import (
	"context"
	"errors"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/asctl/as/cmd/asctl/app"
	"github.com/asctl/as/cmd/asctl/manifest"
	"github.com/asctl/as/cmd/asctl/resource"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

func createVerb(k *resource.Kind) verb {
	named := ""
	created := nameTo(k, &named)
	if k.Parent == nil {
		created.complete = nil // the name is new
	}
	v := verb{
		name: "create", short: "Create " + k.Singular(),
		examples: []string{k.Noun + " create " + k.Example.Name + " " + k.Example.Create},
		args:     []argument{created}, request: k.Message, flags: k.Fields,
		check: func(c *call) error {
			if k.Check != nil {
				return k.Check(c.request)
			}
			return c.storePresets()
		},
		run: func(ctx context.Context, c *call) error {
			m, err := create(ctx, c, k, named)
			if err != nil {
				return err
			}
			if err := c.ShowChanged(ctx, k, m, "created"); err != nil {
				return err
			}
			c.noteReferences(c.request)
			c.ShowSecret(m, app.SecretIn(c.request))
			if warning := manifest.SourceWarning(c.request); warning != "" {
				c.Note("warning: %s", warning)
			}
			if k == resource.ScheduledTasks { // a new group has no rules
				c.NoteGivenSize(ctx, named, c.request)
			}
			return nil
		},
	}
	if k == resource.Configurations {
		v.args = append(v.args, commandAfterDashes())
	}
	if k == resource.Rules {
		v.long, v.examples, v.check = ruleKindsHelp, slices.Concat(ruleExamples, v.examples), checkNewRule
	}
	if k == resource.NotificationTargets {
		v.examples = append(v.examples, alertExamples...)
		v.check = checkNewTarget
	}
	if k == resource.MetricSources {
		v.check = checkOneSourceType
	}
	return v
}

func create(ctx context.Context, c *call, k *resource.Kind, name string) (proto.Message, error) {
	if k == resource.NotificationTargets {
		return newTargetChange(c, name).create(ctx)
	}
	conn, err := c.Connect()
	if err != nil {
		return nil, err
	}
	return k.Create(ctx, conn, name, c.request)
}

func commandAfterDashes() argument {
	return argument{label: "-- COMMAND", optional: true, many: true, read: readCommand}
}

// readCommand reads the command of a configuration from the arguments after --.
func readCommand(c *call, words []string) error {
	if c.command.ArgsLenAtDash() != 1 || c.command.Flags().Changed("command") {
		return errors.New("expected one name; write the command after -- or in --command")
	}
	c.request.(*pb.Configuration).Command = words
	return nil
}
