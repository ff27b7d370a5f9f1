package load

import (
	"fmt"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/compose-spec/compose-go/v2/consts"
	"github.com/compose-spec/compose-go/v2/format"
	"github.com/compose-spec/compose-go/v2/template"
	"go.yaml.in/yaml/v4"

	"github.com/asctl/as/cmd/asctl/compose/translate"
)

// replaces marks an origin that takes the place of an earlier one, and is not merged with it. No key has this name.
const replaces = "\x00replaces"

// index returns the origins of a value and of all below it, with aliases expanded. name is the key that has the value.
func (r *reader) index(node *yaml.Node, at translate.Position, d *document, s scope, name string) *translate.Origin {
	o := &translate.Origin{At: at}
	s.depth++
	if s.depth > maxDepth {
		r.stop(at, "values are nested more than %d levels deep, or an alias is inside its own anchor", maxDepth)
	}
	if !r.spend(at, cost{values: 1}) {
		return o
	}
	switch node.Kind {
	case yaml.AliasNode:
		return r.index(node.Alias, at, d, s, name)
	case yaml.MappingNode:
		r.indexMapping(o, node, d, s)
	case yaml.SequenceNode:
		r.indexList(o, node, d, s, name)
	case yaml.ScalarNode, yaml.DocumentNode:
		r.interpolate(o, node, s)
	}
	if node.Tag == "!reset" {
		o = &translate.Origin{At: at}
	}
	if node.Tag == "!reset" || node.Tag == "!override" {
		set(o, replaces, &translate.Origin{At: at})
		r.spend(at, cost{resets: 1})
	}
	return o
}

func set(o *translate.Origin, key string, below *translate.Origin) {
	if o.Below == nil {
		o.Below = map[string]*translate.Origin{}
	}
	o.Below[key] = below
}

func (r *reader) indexMapping(o *translate.Origin, node *yaml.Node, d *document, s scope) {
	if len(node.Content)/2 > maxKeys {
		r.stop(o.At, "a mapping has more than %d keys", maxKeys)
	}
	var merged []*yaml.Node
	for i := 0; i+1 < len(node.Content) && !r.isStopped; i += 2 {
		key := node.Content[i]
		value := node.Content[i+1]
		at := d.at(key)
		if key.Kind == yaml.AliasNode {
			key = key.Alias
		}
		r.spend(at, cost{bytes: len(key.Value)})
		switch first := o.Below[key.Value]; {
		case key.Kind != yaml.ScalarNode:
			r.refuse(at, "a key must be a name: put text such as {{ x }} in quotes")
		case key.Tag == "!!merge" && value.Kind == yaml.SequenceNode:
			merged = append(merged, value.Content...)
		case key.Tag == "!!merge":
			merged = append(merged, value)
		case first != nil:
			r.refuse(at, "%.80q is set twice, first in line %d", key.Value, first.At.Line)
		default:
			set(o, key.Value, r.index(value, at, d, s, key.Value))
		}
	}
	for _, source := range merged {
		for key, below := range r.index(source, o.At, d, s, "").Below {
			if o.Below[key] == nil {
				set(o, key, below)
			}
		}
	}
}

// appendedLists are continued by a later file. Their items are also filed under their positions, so that a merge forgets no
// variable in them.
var appendedLists = []string{"post_start", "pre_stop", "hooks"}

// indexList files each item under what identifies it when Compose merges lists, so that the short and the long syntax
// have the same paths.
func (r *reader) indexList(o *translate.Origin, node *yaml.Node, d *document, s scope, name string) {
	if len(node.Content) > maxKeys {
		r.stop(o.At, "a list has more than %d items", maxKeys)
		return
	}
	for i, item := range node.Content {
		below := r.index(item, d.at(item), d, s, "")
		if name == "ports" {
			r.spend(below.At, cost{ports: portsIn(below)})
		}
		if slices.Contains(appendedLists, name) {
			set(below, replaces, &translate.Origin{At: below.At})
			set(o, strconv.Itoa(i), below)
			set(o, fmt.Sprintf("%s:%d", below.At, item.Column), below)
			continue
		}
		key := identify(name, below)
		if key == "" {
			key = strconv.Itoa(i)
			set(o, replaces, &translate.Origin{At: o.At})
		}
		set(o, key, below)
	}
}

// identify returns the key of an item of the named list, or "". It gives a short item the shape of a long one.
func identify(list string, item *translate.Origin) string {
	value := func(key string) string {
		if below := item.Find(key); below != nil {
			return below.Value
		}
		return item.Value
	}
	switch list {
	case "environment":
		name, rest, _ := strings.Cut(item.Value, "=")
		item.Value = rest
		return name
	case "depends_on", "networks", "configs", "secrets":
		return value("source")
	case "ports":
		port, _, _ := strings.Cut(value("target"), "/")
		return port[strings.LastIndexByte(port, ':')+1:]
	case "volumes":
		if item.Below != nil {
			return path.Clean(value("target"))
		}
		mount, _ := format.ParseVolume(item.Value) // compose-go reports a mistake
		set(item, "source", &translate.Origin{At: item.At, Text: item.Text, Value: mount.Source, Variables: item.Variables})
		return path.Clean(mount.Target)
	}
	return ""
}

// interpolate sets the value of a scalar as compose-go will, and notes the variables that it takes.
func (r *reader) interpolate(o *translate.Origin, node *yaml.Node, s scope) {
	o.Text = node.Value
	o.Value = node.Value
	if !r.spend(o.At, interpolationCost(node.Value)) {
		return
	}
	if node.Tag == "!!binary" { // compose-go would decode it, and then read a file that the scan has not seen
		r.refuse(o.At, "!!binary is not possible: write the value as text")
	}
	if slices.Contains([]string{"!!int", "!!float", "!!bool", "!!timestamp"}, node.Tag) {
		var typed any
		if node.Decode(&typed) == nil {
			o.Value = fmt.Sprint(typed)
		}
	}
	if !strings.Contains(node.Value, "$") {
		return
	}
	var err error
	o.Value, err = template.Substitute(node.Value, func(name string) (string, bool) {
		value, isSet := s.variables[name]
		if !r.spend(o.At, cost{bytes: len(value)}) {
			return "", true
		}
		if value != "" && name != consts.ComposeProjectName {
			r.values[value] = name
			if o.Variables == nil {
				o.Variables = map[string]translate.Value{}
			}
			o.Variables[name] = translate.Value(value)
		}
		return value, isSet
	})
	o.Unset = r.log.takeUnset()
	if err != nil {
		r.refuseTemplate(o.At, err)
	}
}

// merge lays the origins of a later file or of an extending service over the earlier ones. It copies them.
func merge(earlier, later *translate.Origin) {
	for key, below := range later.Below {
		if key == replaces {
			continue
		}
		old := earlier.Below[key]
		isWhole := below.Below[replaces] != nil || below.Text != ""
		if old == nil || isWhole || old.Text != "" {
			old = &translate.Origin{}
			*old = *below
			old.Below = nil
			set(earlier, key, old)
		}
		if below.Below[replaces] != nil {
			set(old, replaces, below.Below[replaces])
		}
		merge(old, below)
	}
}
