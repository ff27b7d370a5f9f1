package main

import (
	"errors"
	"fmt"
	"strings"

	"go.yaml.in/yaml/v4"
)

// example is one document of examples.yaml.
type example struct {
	Text string `yaml:"-"`
	Kind string
	Spec yaml.Node
}

func readExamples(file string) ([]*example, error) {
	var examples []*example
	for text := range strings.SplitSeq(file, "---\n") {
		e := &example{Text: text}
		if err := yaml.Unmarshal([]byte(text), e); err != nil {
			return nil, fmt.Errorf("example %d: %w", len(examples)+1, err)
		}
		examples = append(examples, e)
	}
	return examples, nil
}

// find returns the value at a path of field names, or nil. In a list, it takes the first item that has the rest of the
// path.
func find(node *yaml.Node, path []string) *yaml.Node {
	if len(path) == 0 {
		return node
	}
	for i, child := range node.Content {
		var found *yaml.Node
		isKey := node.Kind == yaml.MappingNode && i%2 == 0
		if isKey && child.Value == path[0] {
			found = find(node.Content[i+1], path[1:])
		}
		if node.Kind == yaml.SequenceNode {
			found = find(child, path)
		}
		if found != nil {
			return found
		}
	}
	return nil
}

// oneLine returns a value as the example writes it, without its comment.
func oneLine(value *yaml.Node) (string, error) {
	bare := *value
	bare.LineComment = ""
	text, err := yaml.Marshal(&bare)
	line := strings.TrimSpace(string(text))
	if strings.Contains(line, "\n") {
		return "", errors.New("its example must fit on one line")
	}
	return line, err
}
