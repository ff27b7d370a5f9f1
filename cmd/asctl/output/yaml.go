package output

import (
	"bytes"
	"encoding/json"
	"fmt"
	"regexp"

	"go.yaml.in/yaml/v4"
	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"
)

// MarshalYAML returns the API's JSON of a message as YAML.
func MarshalYAML(m proto.Message) ([]byte, error) {
	node, err := YAMLNode(m)
	if err != nil {
		return nil, err
	}
	return EncodeYAML(node)
}

// EncodeYAML returns the text of a node.
func EncodeYAML(node *yaml.Node) ([]byte, error) {
	quoteInvisible(node)
	var b bytes.Buffer
	encoder := yaml.NewEncoder(&b)
	encoder.SetIndent(2)
	if err := encoder.Encode(node); err != nil {
		return nil, err
	}
	err := encoder.Close()
	return []byte(EscapeInvisible(b.String())), err
}

// quoteInvisible gives double quotes to the texts with invisible characters: only there does YAML read an escape.
func quoteInvisible(node *yaml.Node) {
	if EscapeInvisible(node.Value) != node.Value {
		node.Style = yaml.DoubleQuotedStyle
	}
	for _, below := range node.Content {
		quoteInvisible(below)
	}
}

// YAMLNode returns the API's JSON of a message as a node with the fields in order. The YAML parser cannot do this: it
// rejects or changes some characters that JSON allows.
func YAMLNode(m proto.Message) (*yaml.Node, error) {
	content, err := protojson.Marshal(m)
	if err != nil {
		return nil, err
	}
	decoder := json.NewDecoder(bytes.NewReader(content))
	decoder.UseNumber()
	return nextNode(decoder)
}

// needsQuotes matches the texts that the encoder writes in a style that loses something: blocks that begin with space,
// unusual line breaks, and what readers of YAML 1.1 take for another type. ON and OFF are values of enums.
var needsQuotes = regexp.MustCompile(`^\s|[\r\x{85}\x{2028}\x{2029}]|^(<<|=|(?i:yes|no)|[oO]n|[oO]ff|\d+(:[0-5]?\d)+)$`)

func nextNode(decoder *json.Decoder) (*yaml.Node, error) {
	token, err := decoder.Token()
	if err != nil {
		return nil, err
	}
	node := &yaml.Node{Kind: yaml.ScalarNode, Value: "null"}
	switch token := token.(type) {
	case string:
		if node.Tag, node.Value = "!!str", token; needsQuotes.MatchString(token) {
			node.Style = yaml.DoubleQuotedStyle
		}
	case bool, json.Number:
		node.Value = fmt.Sprint(token)
	case json.Delim:
		if node.Kind, node.Value = yaml.MappingNode, ""; token == '[' {
			node.Kind = yaml.SequenceNode
		}
		for decoder.More() {
			below, err := nextNode(decoder)
			if err != nil {
				return nil, err
			}
			node.Content = append(node.Content, below)
		}
		_, err = decoder.Token()
	}
	return node, err
}
