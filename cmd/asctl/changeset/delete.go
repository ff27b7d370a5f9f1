package changeset

import (
	"context"
	"fmt"
	"slices"

	"github.com/asctl/as/cmd/asctl/app"
	"github.com/asctl/as/cmd/asctl/client"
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
	order, usesRunner, isRunner := jobGroupsLast(documents, hooks)
	hasGroups := describeGroups(documents)
	batch := deletions{App: c}
	var gone []string
	for _, d := range order {
		name := DocumentName(d)
		gone = append(gone, name)
		if mayBeNeeded(d) || isRunner[d] {
			if err := batch.await(ctx); err != nil {
				return err
			}
		}
		waits := (wait || usesRunner[d]) && !c.Flags.DryRun
		err := batch.start(ctx, d, how, waits)
		if err != nil && batch.isRunning() { // the refusal may end with them
			if err := batch.await(ctx); err != nil {
				return err
			}
			err = batch.start(ctx, d, how, waits)
		}
		switch {
		case c.Flags.DryRun:
			err = showRefusedDryRun(c, d, err, IsFreedBy(gone, hooks, name, err), hasGroups)
		case usesRunner[d] && client.Reason(err) == "GROUP_DELETING":
			err = (&Applier{App: c, Conn: conn}).AwaitDeletion(ctx, name)
		}
		if err != nil {
			return AtDocument(d, err)
		}
	}
	return batch.await(ctx)
}

// showRefusedDryRun prints a deletion that the server refuses only for what a dry run has left, and returns any other error.
func showRefusedDryRun(c *app.App, d *manifest.Document, err error, isFreed, hasGroups bool) error {
	switch k := resource.OfManifest(d.Kind.Name); {
	case isFreed:
		c.Done(k.Noun, DocumentName(d), "deleted")
	case client.Reason(err) == "IN_USE" && k != resource.Groups && hasGroups:
		c.Done(k.Noun, DocumentName(d), "deleted, unless other groups use it")
	default:
		return err
	}
	return nil
}

// mayBeNeeded reports whether the instances of other groups may need the resource until they are gone. Of groups, that goes
// for those with names, data or hosts.
func mayBeNeeded(d *manifest.Document) bool {
	g, isGroup := d.Spec.(*pb.Group)
	if !isGroup {
		return true
	}
	hasData := g.Exclusive || len(g.SharedVolumes) > 0
	return hasData || len(g.ServiceNames) > 0 || g.HostGroup != nil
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
