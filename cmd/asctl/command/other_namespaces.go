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
func (c *call) noteElsewhere(ctx context.Context, conn *client.Cluster, k *resource.Kind, consistency pb.Consistency) {
	isForPerson := c.ErrTerminal && !c.AsDocument() && c.Flags.Format != output.Name
	if !isForPerson || c.Flags.NamespaceGiven || c.Flags.Namespace == resource.AllNamespaces {
		return
	}
	everywhere := resource.Query{Parent: resource.NamespaceName(resource.AllNamespaces), Consistency: consistency}
	_, items, _ := k.List(ctx, conn, everywhere, maxElsewhere) // the note is not worth a failure
	others := map[string]bool{}
	for _, m := range items {
		name := subjectOf(m)
		if strings.HasPrefix(name, "namespaces/") && resource.NamespaceIn(name) != c.Flags.Namespace {
			others[resource.NamespaceIn(name)] = true
		}
	}
	if len(others) > 0 {
		c.Note("other namespaces have %s (%s): -A shows them", k.Plural(), strings.Join(slices.Sorted(maps.Keys(others)), ", "))
	}
}

// subjectOf returns the name of a resource, or of the one that a finding is about.
func subjectOf(m proto.Message) string {
	if f, isFinding := m.(*pb.Finding); isFinding {
		return f.Resource
	}
	return resource.NameOf(m)
}
