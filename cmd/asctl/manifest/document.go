// Package manifest reads and writes manifests: YAML documents with kind, metadata and spec, where spec has the API's
// fields. It finds all mistakes in a file, with their positions. It uses no network.
package manifest

import (
	"fmt"
	"strings"

	"go.yaml.in/yaml/v4"
	"google.golang.org/protobuf/proto"
)

// ApplyDesired is the annotation that lets apply change the desired capacity of an existing group, which scaling controls
// otherwise.
const ApplyDesired = "autoscaling/apply-desired"

// Kind is a kind of resource that documents may describe.
type Kind struct {
	Name    string
	Empty   proto.Message
	InGroup bool
	// OneOf is the oneof of the message that must be set, or "".
	OneOf string
}

// Document describes one resource.
type Document struct {
	File string
	Line int
	Kind Kind
	// Namespace is empty if the document does not set it.
	Namespace, Group, Name string
	Labels                 map[string]string
	// ApplyDesired reports whether the document has the annotation.
	ApplyDesired bool
	// Spec has the spec's fields and the labels.
	Spec proto.Message
	// Paths are the paths of the fields that the document sets, for a field mask. A path ends at a scalar, a list or a map.
	Paths []string
	// Notes tell what was rounded or ignored, or may not mean what it seems to. Each begins with its position.
	Notes []string

	nodes map[string]*yaml.Node // positions by path, including the messages that contain the fields
	root  *yaml.Node            // nil once the document is read
}

// String returns the kind and the name: Rule web/add-two.
func (d *Document) String() string {
	if d.Group != "" {
		return d.Kind.Name + " " + d.Group + "/" + d.Name
	}
	return d.Kind.Name + " " + d.Name
}

// Position returns the position of a field that an error names, or of the document if it does not have the field. The
// field may be in snake case or camel case, and may begin with the resource's name.
func (d *Document) Position(field string) string {
	field = strings.ReplaceAll(field, "[", ".")
	segments := strings.Split(strings.ReplaceAll(field, "]", ""), ".")
	for i := range segments {
		segments[i] = snake(segments[i])
	}
	for skip := range min(2, len(segments)) {
		for end := len(segments); end > skip; end-- {
			if node := d.nodes[strings.Join(segments[skip:end], ".")]; node != nil {
				return fmt.Sprintf("%s:%d:%d", d.File, node.Line, node.Column)
			}
		}
	}
	return fmt.Sprintf("%s:%d", d.File, d.Line)
}

// snake converts a name to snake case: min_size.
func snake(s string) string {
	var b strings.Builder
	for _, r := range s {
		if r >= 'A' && r <= 'Z' {
			b.WriteByte('_')
			r += 'a' - 'A'
		}
		b.WriteRune(r)
	}
	return b.String()
}
