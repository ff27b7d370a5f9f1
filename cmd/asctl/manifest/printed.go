package manifest

import (
	"cmp"
	"strings"

	"go.yaml.in/yaml/v4"
	"google.golang.org/protobuf/reflect/protoreflect"
)

// collection returns the kind as names and lists of the API have it: alarmTasks.
func (k Kind) collection() string { return strings.ToLower(k.Name[:1]) + k.Name[1:] + "s" }

// items returns the resources of what list prints, or of get with several names. Anything else is its own only item.
func (f *file) items(root *yaml.Node, kinds []Kind) []*yaml.Node {
	list := child(root, "items")
	for _, k := range kinds {
		list = cmp.Or(list, child(root, k.collection()))
	}
	if list == nil || list.Kind != yaml.SequenceNode || child(root, "kind") != nil || child(root, "name") != nil {
		return []*yaml.Node{root}
	}
	for key, value := range pairs(root) {
		switch {
		case key.Value == "nextPageToken":
			f.problem(key, "this is only a part of a list: list all resources, or remove nextPageToken")
		case value != list && key.Value != "totalSize":
			f.problem(key, "unknown field %.80q beside a list of resources", key.Value)
		}
	}
	return list.Content
}

// fromPrinted returns the document for a resource as get prints it, or the node itself if it is not one. The full name
// has the kind and the metadata.
func (f *file) fromPrinted(root *yaml.Node, kinds []Kind) *yaml.Node {
	name := child(root, "name")
	if name == nil || child(root, "kind") != nil {
		return root
	}
	segments := strings.SplitN(name.Value, "/", 7)
	for _, k := range kinds {
		n := len(segments)
		inGroup := n == 6 && segments[2] == "groups"
		if n != 4 && !inGroup || k.InGroup != inGroup || segments[0] != "namespaces" || segments[n-2] != k.collection() {
			continue
		}
		metadata, spec := mapping("name", text(segments[n-1]), "namespace", text(segments[1])), mapping()
		if inGroup {
			metadata.Content = append(metadata.Content, text("group"), text(segments[3]))
		}
		for key, value := range pairs(root) {
			switch {
			case key.Value == "name":
			case key.Value == "labels":
				metadata.Content = append(metadata.Content, key, value)
			case key.Value == "state" && value.Value == "PAUSED" && child(root, "paused") == nil:
				spec.Content = append(spec.Content, text("paused"), text("true"))
			default:
				spec.Content = append(spec.Content, key, value)
			}
		}
		spec, ignored := withoutReserved(k.Empty.ProtoReflect().Descriptor(), spec, "")
		if len(ignored) > 0 {
			f.note(root, "ignoring what the server sets: %s", strings.Join(ignored, ", "))
		}
		return placed(mapping("kind", text(k.Name), "metadata", placed(metadata, name), "spec", spec), root)
	}
	return root
}

// withoutReserved returns a mapping without the fields that manifests cannot set, and the paths of those.
func withoutReserved(m protoreflect.MessageDescriptor, node *yaml.Node, prefix string) (kept *yaml.Node, removed []string) {
	kept = placed(mapping(), node)
	for key, value := range pairs(node) {
		switch field := fieldOf(m, key.Value); {
		case field == nil:
		case reserved(field, prefix) != "":
			removed = append(removed, prefix+key.Value)
			continue
		case within(field) && value.Kind == yaml.MappingNode:
			var below []string
			value, below = withoutReserved(field.Message(), value, prefix+key.Value+".")
			removed = append(removed, below...)
		}
		kept.Content = append(kept.Content, key, value)
	}
	return kept, removed
}
