package changeset

import (
	"fmt"
	"slices"

	"google.golang.org/genproto/googleapis/rpc/errdetails"

	"github.com/asctl/as/cmd/asctl/app"
	"github.com/asctl/as/cmd/asctl/manifest"
	"github.com/asctl/as/cmd/asctl/resource"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// ManifestKinds are the kinds of manifests in the order of apply: a resource comes after those that it refers to.
var ManifestKinds = []manifest.Kind{
	ManifestKind(resource.NotificationTargets, "kind"),
	ManifestKind(resource.MetricSources, "kind"),
	ManifestKind(resource.Configurations, ""),
	ManifestKind(resource.Groups, ""),
	ManifestKind(resource.Hooks, ""),
	ManifestKind(resource.Rules, "kind"),
	ManifestKind(resource.AlarmTasks, ""),
	ManifestKind(resource.ScheduledTasks, "action"),
	ManifestKind(resource.Notifications, ""),
}

// ManifestKind describes the documents of a kind of resource.
func ManifestKind(k *resource.Kind, oneOf string) manifest.Kind {
	return manifest.Kind{Name: k.Manifest, Empty: k.Message, InGroup: k.Parent == resource.Groups, OneOf: oneOf}
}

// SortDocuments sorts by kind. Groups with service names, and their configurations, come before the other
// configurations, whose changes start containers that need the names.
func SortDocuments(documents []*manifest.Document) {
	isEarly := map[string]bool{}
	for _, d := range documents {
		if g, _ := d.Spec.(*pb.Group); len(g.GetServiceNames()) > 0 {
			isEarly[DocumentName(d)] = true
			isEarly[references(d, g)[0]] = true
		}
	}
	order := func(d *manifest.Document) int {
		n := slices.IndexFunc(ManifestKinds, func(k manifest.Kind) bool { return k.Name == d.Kind.Name })
		needsNothing := d.Kind.Name == resource.NotificationTargets.Manifest || d.Kind.Name == resource.MetricSources.Manifest
		if isEarly[DocumentName(d)] || needsNothing {
			return n - len(ManifestKinds)
		}
		return n
	}
	slices.SortStableFunc(documents, func(x, y *manifest.Document) int { return order(x) - order(y) })
}

// DocumentName returns the full name of the resource that a document describes.
func DocumentName(d *manifest.Document) string {
	k := resource.OfManifest(d.Kind.Name)
	name := resource.NamespaceName(d.Namespace)
	if d.Kind.InGroup {
		name += "/groups/" + d.Group
	}
	return name + "/" + k.Collection + "/" + d.Name
}

// AtDocument adds the place of a mistake to an error: the field that the server names, or the document's first line.
func AtDocument(d *manifest.Document, err error) error {
	where := d.Position("")
	if s, ok := app.APIStatus(err); ok {
		for _, detail := range s.Details() {
			if bad, ok := detail.(*errdetails.BadRequest); ok && len(bad.FieldViolations) > 0 {
				where = d.Position(bad.FieldViolations[0].Field)
				break
			}
		}
	}
	return fmt.Errorf("%s: %s: %w", where, d, err)
}
