package rpc

import (
	"cmp"
	"strings"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/asctl/as/internal/autoscaling"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// resourceField returns the field by which a request names its resource: name,
// parent, or the name within the resource that it carries. It is empty for requests
// that have none of them, and for those that create something without a parent: they
// ignore the name within it.
func resourceField(request protoreflect.MessageDescriptor) fieldPath {
	for _, name := range []string{"name", "parent"} {
		if p, err := findField(request, []string{name}); err == nil {
			return p
		}
	}
	for i := range request.Fields().Len() {
		f := request.Fields().Get(i)
		if isResource(f) && request.Fields().ByName(f.Name()+"_id") == nil {
			if p, err := findField(request, []string{string(f.Name()), "name"}); err == nil {
				return p
			}
		}
	}
	return fieldPath{}
}

// isResource reports whether a field of a request is the resource to create or
// change: the only message of the API in it.
func isResource(f protoreflect.FieldDescriptor) bool {
	return f.Message() != nil && !f.IsList() && !f.IsMap() && f.Message().ParentFile().Package() == f.ParentFile().Package()
}

// withinResource takes the resource's own name off the path of a request's field:
// REST has the resource alone as its body, and the operations name its fields alone.
func withinResource(request protoreflect.MessageDescriptor, path string) string {
	first, rest, nested := strings.Cut(path, ".")
	if f := request.Fields().ByName(protoreflect.Name(first)); nested && f != nil && isResource(f) {
		return rest
	}
	return path
}

// eventsRequest is the request to watch or to query events.
type eventsRequest interface {
	GetNamespace() string
	GetGroup() string
}

// resourceOf returns the name of the resource that a request is about.
func (r *route) resourceOf(m proto.Message) string {
	if findings, ok := m.(*pb.ListFindingsRequest); ok && findings.GetGroup() != "" {
		return findings.GetParent() + "/groups/" + findings.GetGroup()
	}
	if len(r.resource.steps) > 0 {
		if v, ok := r.resource.in(m.ProtoReflect()); ok && v.String() != "" {
			return v.String()
		}
	}
	switch m := m.(type) {
	case *pb.ListNamespacesRequest:
		return "namespaces/-"
	case *pb.ExecuteRuleRequest:
		return ruleOfARI(m.GetAri())
	case eventsRequest:
		namespace := cmp.Or(m.GetNamespace(), autoscaling.DefaultNamespace)
		if m.GetGroup() == "" || namespace == "-" {
			return "namespaces/" + namespace
		}
		return autoscaling.GroupResource(namespace, m.GetGroup())
	}
	return ""
}

// ruleOfARI returns the name of the rule that an ARI names; only the namespace's if
// it is the ARI of something else, which the operation refuses.
func ruleOfARI(s string) string {
	ari, err := autoscaling.ParseARI(s)
	if err != nil {
		return ""
	}
	group, rule, ok := strings.Cut(ari.Path, "/")
	if !ok || ari.Kind != autoscaling.KindRule {
		return "namespaces/" + ari.Namespace
	}
	return autoscaling.RuleResource(ari.Namespace, group, rule)
}
