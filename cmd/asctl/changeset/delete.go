package changeset

import (
	"context"
	"fmt"
	"slices"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/asctl/as/cmd/asctl/app"
	"github.com/asctl/as/cmd/asctl/client"
	"github.com/asctl/as/cmd/asctl/compose/apply"
	"github.com/asctl/as/cmd/asctl/manifest"
	"github.com/asctl/as/cmd/asctl/resource"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// Delete asks for a confirmation, and deletes the resources of the documents.
func Delete(ctx context.Context, c *app.App, documents []*manifest.Document, how resource.Deletion) error {
	what := fmt.Sprintf("Delete the %d resources that the manifests describe", len(documents))
	if how.Force {
		what += " and terminate all instances of the groups"
	}
	if err := c.Confirm(ctx, what+"?"); err != nil {
		return err
	}
	wait := c.Flags.Wait || slices.ContainsFunc(documents, func(d *manifest.Document) bool {
		return !d.Kind.InGroup && d.Kind.Name != resource.Groups.Manifest
	})
	c.Converges = true
	return deleteDocuments(ctx, c, deletionOrder(documents), how, wait)
}

func deleteDocuments(ctx context.Context, c *app.App, documents []*manifest.Document, how resource.Deletion, wait bool) error {
	conn, err := c.Connect()
	if err != nil {
		return err
	}
	hooks, err := hooksBetween(ctx, conn, documents)
	if err != nil {
		return err
	}
	uses := func(a, b *manifest.Document) bool {
		return len(hooks) > 0 && apply.RunsJobsIn(hooks, DocumentName(a), DocumentName(b))
	}
	needs := func(_, b *manifest.Document) bool { return b.Kind.Name != resource.Groups.Manifest }
	var gone []string
	for _, d := range apply.JobGroupsLast(documents, uses, needs) {
		name := DocumentName(d)
		gone = append(gone, name)
		keepsAnother := slices.ContainsFunc(documents, func(other *manifest.Document) bool { return uses(d, other) })
		waits := wait || keepsAnother
		err := DeleteDocument(ctx, c, d, how, waits && !c.Flags.DryRun)
		isGoing := err == nil || IsGoneOrGoing(err)
		if isGoing && keepsAnother && !c.Flags.DryRun {
			err = (&Applier{App: c, Conn: conn}).AwaitDeletion(ctx, name)
		}
		if c.Flags.DryRun && IsFreedBy(gone, hooks, name, err) {
			c.Done(resource.Groups.Noun, name, "deleted")
			continue
		}
		if c.Flags.DryRun && client.Reason(err) == "IN_USE" && d.Kind.Name != resource.Groups.Manifest && describeGroups(documents) {
			// The groups that a dry run did not delete use it, and perhaps others.
			c.Done(resource.OfManifest(d.Kind.Name).Noun, DocumentName(d), "deleted, unless other groups use it")
			continue
		}
		if err != nil {
			return AtDocument(d, err)
		}
	}
	return nil
}

func describeGroups(documents []*manifest.Document) bool {
	return slices.ContainsFunc(documents, func(d *manifest.Document) bool { return d.Kind.Name == resource.Groups.Manifest })
}

// deletionOrder returns the documents in reverse order, without those that are deleted with their group. A formula that
// names another group goes first, since it keeps that group.
func deletionOrder(documents []*manifest.Document) []*manifest.Document {
	groups := map[string]bool{}
	for _, d := range documents {
		if d.Kind.Name == resource.Groups.Manifest {
			groups[d.Namespace+"/"+d.Name] = true
		}
	}
	var order []*manifest.Document
	for _, d := range slices.Backward(documents) {
		if len(groupsReadBy(d.Spec)) > 0 {
			order = slices.Insert(order, 0, d)
		} else if !groups[d.Namespace+"/"+d.Group] {
			order = append(order, d)
		}
	}
	return order
}

// DeleteDocument deletes one resource, which need not exist, and prints the result.
func DeleteDocument(ctx context.Context, c *app.App, d *manifest.Document, how resource.Deletion, wait bool) error {
	conn, err := c.Connect()
	if err != nil {
		return err
	}
	k, name := resource.OfManifest(d.Kind.Name), DocumentName(d)
	response, err := k.Delete(ctx, conn, name, how)
	if status.Code(err) == codes.NotFound {
		c.Done(k.Noun, name, "does not exist")
		return nil
	}
	if err != nil {
		return err
	}
	word := "deleted"
	if resource.GoesOn(response) {
		if wait {
			if _, err := c.WaitForActivity(ctx, response.(*pb.Activity)); err != nil {
				return err
			}
		} else {
			word = "deleting"
		}
	}
	c.Done(k.Noun, name, word)
	return nil
}
