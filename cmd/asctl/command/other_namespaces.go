package command

import (
	"context"
	"maps"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/asctl/as/cmd/asctl/client"
	"github.com/asctl/as/cmd/asctl/output"
	"github.com/asctl/as/cmd/asctl/resource"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// maxElsewhere bounds what is read to name other namespaces.
const maxElsewhere = 100

// noteElsewhere tells a person who has named no namespace which others have groups or findings. Each Compose project
// has its own, so an empty list would be taken for "nothing runs" or "nothing is wrong".
// It names those with groups only if this one has none, and reports whether it has named any.
func (c *call) noteElsewhere(ctx context.Context, conn *client.Cluster, k *resource.Kind, consistency pb.Consistency) bool {
	isForPerson := !c.AsDocument() && c.Flags.Format != output.Name && !c.Flags.NoHeaders
	if !isForPerson || c.Flags.NamespaceGiven || c.Flags.Namespace == resource.AllNamespaces {
		return false
	}
	everywhere := resource.Query{Parent: resource.NamespaceName(resource.AllNamespaces), Consistency: consistency}
	_, items, _ := k.List(ctx, conn, everywhere, maxElsewhere) // the note is not worth a failure
	others := map[string]bool{}
	for _, m := range items {
		name := subjectOf(m)
		if strings.HasPrefix(name, "namespaces/") {
			others[resource.NamespaceIn(name)] = true
		}
	}
	hasOwnGroups := k == resource.Groups && others[c.Flags.Namespace]
	delete(others, c.Flags.Namespace)
	if hasOwnGroups || len(others) == 0 {
		return false
	}
	c.Note("other namespaces have %s (%s): -A shows them", k.Plural(), strings.Join(slices.Sorted(maps.Keys(others)), ", "))
	return true
}

// noteUnexamined names the namespaces that doctor has left out: those with findings, or else those with groups.
func (c *call) noteUnexamined(ctx context.Context, conn *client.Cluster, consistency pb.Consistency) {
	hasNamed := c.noteElsewhere(ctx, conn, resource.Findings, consistency)
	if !hasNamed {
		c.noteElsewhere(ctx, conn, resource.Groups, consistency)
	}
}

// subjectOf returns the name of a resource, or of the one that a finding is about.
func subjectOf(m proto.Message) string {
	if f, isFinding := m.(*pb.Finding); isFinding {
		return f.Resource
	}
	return resource.NameOf(m)
}
