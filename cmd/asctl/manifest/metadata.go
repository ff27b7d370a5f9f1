package manifest

import (
	"cmp"
	"strings"

	"go.yaml.in/yaml/v4"

	"github.com/asctl/as/internal/autoscaling"
)

// metadata reads the resource's name and labels. It returns the node of the labels, or nil.
func (w walker) metadata() (labels *yaml.Node) {
	d := w.document
	node := child(d.root, "metadata")
	if node == nil {
		w.problem(d.root, "metadata is missing: it must have a name")
		return nil
	}
	if node.Kind != yaml.MappingNode {
		w.problem(node, "metadata: expected a mapping, such as {name: web}")
		return nil
	}
	for key, value := range pairs(node) {
		switch key.Value {
		case "name":
			d.Name = w.id(key, value)
		case "namespace":
			d.Namespace = w.id(key, value)
		case "group":
			d.Group = w.id(key, value)
			if !d.Kind.InGroup {
				w.problem(key, "a %s does not belong to a group", d.Kind.Name)
			}
		case "labels":
			labels = value
			w.labels(value)
		case "annotations":
			w.annotations(value)
		default:
			names := []string{"name", "namespace", "group", "labels", "annotations"}
			hint := cmp.Or(Suggest(key.Value, names), ": expected one of "+strings.Join(names, ", "))
			w.problem(key, "unknown field %.80q in metadata%s", key.Value, hint)
		}
	}
	if child(node, "name") == nil {
		w.problem(node, "metadata.name is missing")
	}
	if d.Kind.InGroup && child(node, "group") == nil {
		w.problem(node, "metadata.group is missing: a %s belongs to a group", d.Kind.Name)
	}
	return labels
}

func (f *file) id(key, node *yaml.Node) string {
	switch {
	case isNull(node):
		f.problem(node, "metadata.%s has no value", key.Value)
	case node.Kind != yaml.ScalarNode:
		f.problem(node, "metadata.%s: expected a single value, such as web", key.Value)
	case !autoscaling.ValidID(node.Value):
		f.problem(node, "%.80q is not a valid id: use lower-case letters, digits and hyphens, at most 63; "+
			"the first is a letter, the last is not a hyphen", node.Value)
	}
	return node.Value
}

func (w walker) labels(node *yaml.Node) {
	d, m := w.document, w.document.Spec.ProtoReflect()
	field := m.Descriptor().Fields().ByName("labels")
	if !isNull(node) {
		w.entries(field, m.Mutable(field).Map(), node)
	}
	d.Labels, d.nodes["labels"] = texts(m.Get(field).Map()), &yaml.Node{Line: node.Line, Column: node.Column}
}

// annotations reads the annotation of asctl and ignores those of other programs. The server receives none.
func (w walker) annotations(node *yaml.Node) {
	if node.Kind != yaml.MappingNode && !isNull(node) {
		w.problem(node, "annotations: expected a mapping, such as {%s: true}", ApplyDesired)
		return
	}
	for key, value := range pairs(node) {
		set, isBool := booleans[strings.ToLower(value.Value)]
		switch {
		case key.Value != ApplyDesired:
			w.note(key, "the annotation %.80q is ignored%s", key.Value, Suggest(key.Value, []string{ApplyDesired}))
		case !isBool:
			w.problem(node, "%s must be \"true\" or \"false\", got %.80q", ApplyDesired, value.Value)
		default:
			w.document.ApplyDesired = set
		}
	}
}
