package config

import (
	"regexp"

	"github.com/spf13/pflag"
	"go.yaml.in/yaml/v4"
)

// describe returns the settings that were given, wherever, as a configuration file without secrets.
func (c *Config) describe(flags *pflag.FlagSet) (string, error) {
	file := &yaml.Node{Kind: yaml.MappingNode}
	flags.VisitAll(func(f *pflag.Flag) {
		if f.Changed && !OnlyFlag(f.Name) {
			file.Content = append(file.Content,
				&yaml.Node{Kind: yaml.ScalarNode, Value: f.Name}, &yaml.Node{Kind: yaml.ScalarNode, Value: f.Value.String()})
		}
	})
	if c.providers != nil {
		file.Content = append(file.Content, &yaml.Node{Kind: yaml.ScalarNode, Value: "providers"}, withoutSecrets(c.providers))
	}
	if c.dialects != nil {
		file.Content = append(file.Content, &yaml.Node{Kind: yaml.ScalarNode, Value: "dialects"}, withoutSecrets(c.dialects))
	}
	text, err := yaml.Marshal(file)
	return string(text), err
}

// The configuration has only the places of secrets. These find what was put there nevertheless.
var (
	secretKey  = regexp.MustCompile(`(?i)password|secret|token|credential|private`)
	secretPart = regexp.MustCompile(`//[^/@\s]+@|(?i:password|secret|token)=[^&\s]+`) // of a URL or a connection string
)

const removed = "REMOVED"

// withoutSecrets returns a copy of a part of the file. The values of keys that name a secret are removed, except places of
// secrets, which are mappings, and so are the comments.
func withoutSecrets(node *yaml.Node) *yaml.Node {
	out := *node
	out.HeadComment, out.LineComment, out.FootComment, out.Content = "", "", "", nil
	out.Value = secretPart.ReplaceAllString(out.Value, removed)
	for i, child := range node.Content {
		child = withoutSecrets(child)
		if node.Kind == yaml.MappingNode && i%2 == 1 && child.Kind == yaml.ScalarNode && secretKey.MatchString(node.Content[i-1].Value) {
			child.Value, child.Tag, child.Style = removed, "", 0
		}
		if node.Kind == yaml.MappingNode && i%2 == 1 && node.Content[i-1].Value == "headers" { // any of them may be a key
			child = &yaml.Node{Kind: yaml.ScalarNode, Value: removed}
		}
		out.Content = append(out.Content, child)
	}
	return &out
}
