package manifest

import (
	"errors"
	"io"
	"iter"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"
)

const (
	// maxIndicators bounds the tree of a document before it is built. A node takes about 200 bytes, and needs one of
	// YAML's indicators in the text.
	maxIndicators = 200_000
	maxDepth      = 100
	// Aliases may add to a file its own size and aliasAllowance. A value counts with its text and nodeSize.
	aliasAllowance = 4 << 20
	nodeSize       = 16
)

// indicators returns an upper bound for the number of entries and items in a text.
func indicators(text string) int {
	n := 0
	for _, indicator := range []string{",", ":", "[", "{", "?", "- ", "-\t", "-\n", "-\u0085", "-\u2028", "-\u2029"} {
		n += strings.Count(text, indicator)
	}
	return n
}

// trees parses a chunk. The trees have the positions of the file, and no aliases, merge keys or repeated keys.
func (f *file) trees(c chunk) []*yaml.Node {
	if indicators(c.text) > maxIndicators {
		f.problemAt(c.lines+1, 0, "the document is too large: it has more than %d commas, colons, brackets and list items", maxIndicators)
		return nil
	}
	var roots []*yaml.Node
	// A file that lacks its last line break has the same block scalars as one that has it.
	decoder := yaml.NewDecoder(strings.NewReader(strings.TrimSuffix(c.text, "\n") + "\n"))
	for {
		var document yaml.Node
		if err := decoder.Decode(&document); err != nil {
			if !errors.Is(err, io.EOF) {
				f.syntax(err, c)
				return nil
			}
			return roots
		}
		r := resolver{file: f, chunk: c, anchors: map[*yaml.Node]extent{}}
		before := f.found
		if r.resolve(&document, 0); f.found == before && !isNull(document.Content[0]) {
			roots = append(roots, document.Content[0])
		}
	}
}

// extent is the size and the depth of a value with its aliases expanded.
type extent struct{ size, depth int }

// resolver replaces aliases by the nodes that they name. It copies nothing: the extents tell what reading will cost.
type resolver struct {
	*file
	chunk   chunk
	anchors map[*yaml.Node]extent // of the anchored values that have ended
}

var knownTags = []string{"", "!", "!!str", "!!int", "!!float", "!!bool", "!!null", "!!timestamp", "!!map", "!!seq", "!!merge"}

func (r resolver) resolve(node *yaml.Node, depth int) extent {
	node.Line, node.Column = r.chunk.position(node.Line, node.Column)
	e := extent{size: nodeSize + len(node.Value)}
	if node.Kind == yaml.AliasNode {
		e = r.alias(node)
	}
	switch {
	case depth+e.depth > maxDepth:
		r.problem(node, "values are nested more than %d levels deep", maxDepth)
		return extent{}
	case !slices.Contains(knownTags, node.Tag):
		r.note(node, "the tag %.80s is ignored: put the value in quotes if it is text", node.Tag)
	}
	for i, below := range node.Content {
		inner := r.resolve(below, depth+1)
		e = extent{e.size + inner.size, max(e.depth, inner.depth+1)}
		if below.Kind == yaml.AliasNode && inner.size > 0 {
			node.Content[i] = below.Alias
		}
	}
	if node.Kind == yaml.MappingNode {
		r.merge(node)
	}
	if node.Anchor != "" {
		r.anchors[node] = e
	}
	return e
}

// alias charges the file for an alias. The extent is zero if the alias must not be followed.
func (r resolver) alias(node *yaml.Node) extent {
	e, ended := r.anchors[node.Alias]
	switch {
	case !ended:
		r.problem(node, "the alias *%.80s is inside its own anchor", node.Value)
	case r.aliased+e.size > aliasAllowance+len(r.text):
		r.problem(node, "aliases expand the file by more than its own size and %d MiB", aliasAllowance>>20)
		r.stopped = true
	default:
		r.aliased += e.size
		return e
	}
	return extent{}
}

// merge checks the keys of a mapping and replaces << by the entries that the mapping does not have itself.
func (r resolver) merge(node *yaml.Node) {
	seen := map[string]*yaml.Node{}
	var sources []*yaml.Node
	own := node.Content[:0]
	for key, value := range pairs(node) {
		switch first := seen[key.Value]; {
		case key.Kind != yaml.ScalarNode:
			r.problem(key, "a key must be a name: put text such as {{ x }} in quotes")
		case key.Tag == "!!merge" && value.Kind == yaml.SequenceNode:
			sources = append(sources, value.Content...)
		case key.Tag == "!!merge":
			sources = append(sources, value)
		case first != nil:
			r.problem(key, "%.80q is set twice, first in line %d", key.Value, first.Line)
		default:
			seen[key.Value], own = key, append(own, key, value)
		}
	}
	for _, source := range sources {
		if source.Kind != yaml.MappingNode {
			r.problem(source, "<< takes a mapping or a list of mappings, such as <<: *defaults")
			continue
		}
		for key, value := range pairs(source) {
			if seen[key.Value] == nil {
				seen[key.Value], own = key, append(own, key, value)
			}
		}
	}
	node.Content = own
}

// pairs returns the keys and values of a mapping.
func pairs(node *yaml.Node) iter.Seq2[*yaml.Node, *yaml.Node] {
	return func(yield func(*yaml.Node, *yaml.Node) bool) {
		for i := 0; i+1 < len(node.Content); i += 2 {
			if !yield(node.Content[i], node.Content[i+1]) {
				return
			}
		}
	}
}

func child(node *yaml.Node, key string) *yaml.Node {
	if node.Kind != yaml.MappingNode {
		return nil
	}
	for k, v := range pairs(node) {
		if k.Value == key {
			return v
		}
	}
	return nil
}

func isNull(node *yaml.Node) bool { return node.Kind == yaml.ScalarNode && node.Tag == "!!null" }

// placed gives a node that the reader has built, and those in it, the position of the node that it stands for.
func placed(node, at *yaml.Node) *yaml.Node {
	node.Line, node.Column = at.Line, at.Column
	for _, below := range node.Content {
		if below.Line == 0 {
			placed(below, at)
		}
	}
	return node
}
