package changeset

import (
	"context"
	"fmt"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/asctl/as/cmd/asctl/app"
	"github.com/asctl/as/cmd/asctl/client"
	"github.com/asctl/as/cmd/asctl/manifest"
	"github.com/asctl/as/cmd/asctl/resource"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// AwaitDeletions makes sure that no group which the documents describe or belong to is being deleted: what apply does to
// such a group would soon be gone. With --wait it waits until the group is deleted, else it refuses before any change.
func (a *Applier) AwaitDeletions(ctx context.Context) error {
	checked := map[string]bool{}
	for _, d := range a.Documents {
		id := d.Group
		if d.Kind.Name == resource.Groups.Manifest {
			id = d.Name
		}
		name := resource.NamespaceName(d.Namespace) + "/groups/" + id
		if id == "" || checked[name] {
			continue
		}
		checked[name] = true
		deleting, err := a.isDeleting(ctx, name)
		switch {
		case err != nil:
			return AtDocument(d, err)
		case !deleting:
		case a.Flags.Wait && !a.Flags.DryRun:
			if err := a.AwaitDeletion(ctx, name); err != nil {
				return AtDocument(d, err)
			}
		default:
			return refuseDeleting(d, id)
		}
	}
	return nil
}

func refuseDeleting(d *manifest.Document, group string) error {
	return app.Exit{Code: app.ExitConflict, Err: fmt.Errorf(
		"%s: group %s is being deleted (GROUP_DELETING); nothing was applied; --wait waits until it is deleted and creates it again",
		d.Position(""), group)}
}

func (a *Applier) isDeleting(ctx context.Context, group string) (bool, error) {
	m, err := resource.Groups.Get(ctx, a.Conn, group, pb.Consistency_CONSISTENCY_UNSPECIFIED)
	if status.Code(err) == codes.NotFound {
		return false, nil
	}
	return err == nil && m.(*pb.Group).State == pb.Group_DELETING, err
}

// gonePatience is how long a group may exist after the activity that deletes it has ended.
const gonePatience = time.Minute

// AwaitDeletion waits for the activity that deletes the group, and then until the group is gone.
func (a *Applier) AwaitDeletion(ctx context.Context, group string) error {
	query := resource.Query{Parent: group, Filter: "status = IN_PROGRESS AND kind = DELETE_GROUP"}
	_, running, err := resource.Activities.List(ctx, a.Conn, query, 1)
	if err != nil && status.Code(err) != codes.NotFound {
		return err
	}
	if len(running) > 0 {
		if _, err := a.WaitForActivity(ctx, running[0].(*pb.Activity)); err != nil {
			return err
		}
	}
	for deadline := time.Now().Add(gonePatience); time.Now().Before(deadline); {
		deleting, err := a.isDeleting(ctx, group)
		if err != nil || !deleting {
			return err
		}
		if err := client.Sleep(ctx, app.PollInterval); err != nil {
			return err
		}
	}
	return fmt.Errorf("group %s is still being deleted", resource.ShortName(group))
}
