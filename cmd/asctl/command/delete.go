package command

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"google.golang.org/grpc"

	"github.com/asctl/as/cmd/asctl/resource"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

func deleteVerb(k *resource.Kind) verb {
	var named []string
	var how resource.Deletion
	v := verb{
		name: "delete", aliases: []string{"rm"}, short: "Delete one or more " + k.Plural(),
		examples: []string{k.Noun + " delete " + k.Example.Name},
		args:     []argument{namesTo(k, &named)},
		run:      func(ctx context.Context, c *call) error { return deleteAll(ctx, c, k, named, how) },
	}
	if k == resource.Groups {
		v.setup = func(c *call) {
			addDeletion(c, &how, "delete groups with instances, too, and terminate the instances even if protected")
			c.command.Flags().BoolVar(&how.UnlessProtectedTask, "unless-protected-task", false,
				"with --force: refuse while an instance has a protection with an expiry")
		}
		v.check = func(*call) error { return checkDeletion(how) }
	}
	return v
}

func addDeletion(c *call, how *resource.Deletion, force string) {
	c.command.Flags().BoolVar(&how.Force, "force", false, force)
	c.command.Flags().BoolVar(&how.SkipHooks, "skip-hooks", false, "with --force: do not let hooks hold the instances")
}

func checkDeletion(how resource.Deletion) error {
	if how.SkipHooks && !how.Force {
		return errors.New("--skip-hooks requires --force")
	}
	return nil
}

func deleteAll(ctx context.Context, c *call, k *resource.Kind, names []string, how resource.Deletion) error {
	conn, err := c.Connect()
	if err != nil {
		return err
	}
	counted := how.Force && c.WillAsk()
	if err := c.Confirm(ctx, deletionQuestion(ctx, conn, k, names, counted)); err != nil {
		return err
	}
	for _, name := range names {
		response, err := k.Delete(ctx, conn, name, how)
		if err != nil {
			return err
		}
		if activity, ok := response.(*pb.Activity); ok && (c.Flags.FormatGiven || c.Flags.Wait) {
			if err := c.ShowStarted(ctx, activity); err != nil {
				return err
			}
			continue
		}
		word := "deleted"
		if resource.GoesOn(response) {
			word = "deleting"
		}
		c.Done(k.Noun, name, word)
		if k == resource.Namespaces && !c.Flags.DryRun {
			noteLeftBackups(ctx, c, conn, name)
		}
	}
	return nil
}

// deletionQuestion returns what a person is asked before a deletion. If counted, it has the number of instances, unless
// that cannot be read: the deletion then reports why.
func deletionQuestion(ctx context.Context, conn grpc.ClientConnInterface, k *resource.Kind, names []string, counted bool) string {
	var short []string
	instances := int32(0)
	for _, name := range names {
		short = append(short, resource.ShortName(name))
		if !counted {
			continue
		}
		if m, err := k.Get(ctx, conn, name, pb.Consistency_STALE); err == nil {
			instances += m.(*pb.Group).GetCounts().GetTotal()
		}
	}
	question := fmt.Sprintf("Delete %s %s", k.Noun, strings.Join(short, ", "))
	if !k.OfCluster {
		question += fmt.Sprintf(" (namespace %s)", resource.NamespaceIn(names[0]))
	}
	if instances > 0 {
		question += fmt.Sprintf(" and terminate %d instances", instances)
	}
	return question + "?"
}
