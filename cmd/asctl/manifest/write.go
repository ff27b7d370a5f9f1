package manifest

import (
	"strings"

	"go.yaml.in/yaml/v4"
	"google.golang.org/genproto/googleapis/api/annotations"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/asctl/as/cmd/asctl/output"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// Write returns the document that describes a resource. Applied again, it changes nothing.
func Write(kind Kind, m proto.Message) ([]byte, error) {
	spec := proto.Clone(withoutOverride(m))
	r := spec.ProtoReflect()
	segments := strings.Split(r.Get(r.Descriptor().Fields().ByName("name")).String(), "/")
	labels := r.Get(r.Descriptor().Fields().ByName("labels")).Map()
	metadata := mapping("name", text(segments[len(segments)-1]), "namespace", text(segments[1]))
	if kind.InGroup {
		metadata.Content = append(metadata.Content, text("group"), text(segments[3]))
	}
	if labels.Len() > 0 {
		node, err := output.YAMLNode(&pb.Group{Labels: texts(labels)})
		if err != nil {
			return nil, err
		}
		metadata.Content = append(metadata.Content, text("labels"), child(node, "labels"))
	}
	shortenReferences(spec)
	if g, ok := spec.(*pb.Group); ok && g.HostGroup != nil {
		g.DesiredCapacity, g.Maintenance = nil, nil // the service sets them
	}
	strip(r)
	body, err := output.YAMLNode(spec)
	if err != nil {
		return nil, err
	}
	return output.EncodeYAML(mapping("kind", text(kind.Name), "metadata", metadata, "spec", body))
}

// strip removes the fields that manifests cannot set.
func strip(m protoreflect.Message) {
	m.Range(func(field protoreflect.FieldDescriptor, _ protoreflect.Value) bool {
		if reserved(field, "") != "" {
			m.Clear(field)
		} else if within(field) {
			stripOutput(m.Get(field).Message())
		}
		return true
	})
}

// stripOutput removes the fields of a message that the server sets.
func stripOutput(m protoreflect.Message) {
	m.Range(func(field protoreflect.FieldDescriptor, _ protoreflect.Value) bool {
		if behaves(field, annotations.FieldBehavior_OUTPUT_ONLY) {
			m.Clear(field)
		} else if within(field) {
			stripOutput(m.Get(field).Message())
		}
		return true
	})
}

// within reports whether the field is a single message of the API.
func within(field protoreflect.FieldDescriptor) bool {
	return field.Message() != nil && !field.IsList() && !field.IsMap() && !wellKnown(field.Message())
}

// shortenReferences shortens references within the namespace or the group, and sets paused, which only create accepts.
func shortenReferences(m proto.Message) {
	switch m := m.(type) {
	case *pb.Group:
		if m.Configuration != nil {
			m.Configuration.Name = output.Last(m.Configuration.Name)
		}
		m.Paused = m.State == pb.Group_PAUSED
	case *pb.LifecycleHook:
		m.NotificationTarget = output.Last(m.NotificationTarget)
	case *pb.Notification:
		m.Target = output.Last(m.Target)
	case *pb.AlarmTask:
		for i := range m.Rules {
			m.Rules[i] = output.Last(m.Rules[i])
		}
	case *pb.ScheduledTask:
		if r, ok := m.Action.(*pb.ScheduledTask_Rule); ok {
			r.Rule = output.Last(r.Rule)
		}
	}
}

func texts(m protoreflect.Map) map[string]string {
	found := map[string]string{}
	m.Range(func(key protoreflect.MapKey, value protoreflect.Value) bool {
		found[key.String()] = value.String()
		return true
	})
	return found
}

func text(s string) *yaml.Node {
	return &yaml.Node{Kind: yaml.ScalarNode, Tag: "!!str", Value: s}
}

// mapping returns a mapping of keys and nodes, which alternate.
func mapping(keysAndValues ...any) *yaml.Node {
	node := &yaml.Node{Kind: yaml.MappingNode}
	for _, item := range keysAndValues {
		switch item := item.(type) {
		case string:
			node.Content = append(node.Content, text(item))
		case *yaml.Node:
			node.Content = append(node.Content, item)
		}
	}
	return node
}
