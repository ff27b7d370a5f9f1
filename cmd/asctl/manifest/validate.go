package manifest

import (
	"cmp"
	"errors"
	"fmt"
	"strings"

	"buf.build/go/protovalidate"
	"go.yaml.in/yaml/v4"

	"github.com/asctl/as/internal/rpc/violation"
)

// validate checks the rules of the .proto files, and reports each violation at the nearest node, in the server's words.
func (f *file) validate(d *Document, spec, labels *yaml.Node) {
	err := protovalidate.Validate(d.Spec)
	var broken *protovalidate.ValidationError
	if !errors.As(err, &broken) {
		if err != nil {
			f.problem(spec, "%v", err)
		}
		return
	}
	for _, v := range broken.Violations {
		if f.stopped {
			return
		}
		node, path := spec, ""
		for _, e := range v.Proto.GetField().GetElements() {
			name := camel(e.GetFieldName())
			path += "." + name
			if path == ".labels" {
				node = cmp.Or(labels, node)
			}
			node = cmp.Or(child(node, name), child(node, e.GetFieldName()), node)
			switch {
			case e.HasIndex():
				path += fmt.Sprintf("[%d]", e.GetIndex())
				if node.Kind == yaml.SequenceNode && e.GetIndex() < uint64(len(node.Content)) {
					node = node.Content[e.GetIndex()]
				}
			case e.HasStringKey():
				path += fmt.Sprintf("[%.80q]", e.GetStringKey())
				node = entry(node, e.GetStringKey(), v.Proto.GetForKey())
			}
		}
		f.problem(node, "%s: %s", cmp.Or(strings.TrimPrefix(path, "."), "spec"), violation.Describe(v))
	}
}

// entry returns the key or the value of an entry of a map, or the map if the entry has no node of its own.
func entry(node *yaml.Node, name string, forKey bool) *yaml.Node {
	for key, value := range pairs(node) {
		switch {
		case node.Kind != yaml.MappingNode || key.Value != name:
		case forKey:
			return key
		default:
			return value
		}
	}
	return node
}

// camel converts a name to camel case: minSize.
func camel(s string) string {
	words := strings.Split(s, "_")
	for i, word := range words[1:] {
		if word != "" {
			words[i+1] = strings.ToUpper(word[:1]) + word[1:]
		}
	}
	return strings.Join(words, "")
}
