// Command configdoc writes the reference of asserver's configuration, docs/reference/asserver.md.
//
// The keys of asserver are its flags. The keys of a provider are the fields of its settings, and their comments are the
// explanations. The comment of the settings has an example, which must be valid.
//
// usage: configdoc DIRECTORY, from the root of the repository
package main

import (
	_ "embed"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"text/template"

	"github.com/spf13/pflag"
	"go.yaml.in/yaml/v4"

	"github.com/asctl/as/cmd/asserver/config"
	"github.com/asctl/as/internal/server"
)

//go:embed configuration.md.tmpl
var page string

func main() {
	if len(os.Args) != 2 {
		fmt.Fprintln(os.Stderr, "usage: configdoc DIRECTORY")
		os.Exit(2)
	}
	if err := write(filepath.Join(os.Args[1], "asserver.md")); err != nil {
		fmt.Fprintln(os.Stderr, "configdoc:", err)
		os.Exit(1)
	}
}

func write(name string) error {
	var types []providerType
	for _, t := range server.ProviderTypes() {
		described, err := describe(t)
		if err != nil {
			return fmt.Errorf("%s %s: %w", t.Kind, t.Name, err)
		}
		types = append(types, described)
	}
	t, err := template.New("page").Parse(page)
	if err != nil {
		return err
	}
	var text strings.Builder
	if err := t.Execute(&text, map[string]any{"Options": options(), "Providers": types}); err != nil {
		return err
	}
	return os.WriteFile(name, []byte(text.String()), 0o644)
}

// row is a key in a table.
type row struct{ Key, Value, Default, Text, Nodes string }

// options returns the keys of asserver itself.
func options() []row {
	var c config.Config
	flags := pflag.NewFlagSet("asserver", pflag.ContinueOnError)
	flags.SortFlags = false
	c.Register(flags)
	var rows []row
	flags.VisitAll(func(f *pflag.Flag) {
		if config.OnlyFlag(f.Name) {
			return
		}
		value, usage := pflag.UnquoteUsage(f)
		if f.Value.Type() == "bool" {
			value = "true or false"
		}
		rows = append(rows, row{Key: f.Name, Value: value, Default: code(f.DefValue), Text: sentence(usage)})
	})
	return rows
}

// providerType is a section of the page.
type providerType struct {
	Kind, Name, Text, Example string
	Keys                      []row
}

func describe(t server.ProviderType) (providerType, error) {
	d := providerType{Kind: t.Kind, Name: t.Name}
	comments := newComments()
	var err error
	if d.Text, d.Example, err = comments.ofSettings(t.Settings); err != nil {
		return d, err
	}
	if err := validate(t.Kind, d.Example); err != nil {
		return d, fmt.Errorf("the example: %w", err)
	}
	d.Keys, err = comments.keys("", t.Settings)
	return d, err
}

// exampleFiles has the files that examples name and that validation reads.
const exampleFiles = "examples/commands"

func validate(kind, example string) error {
	var node yaml.Node
	if err := yaml.Unmarshal([]byte(kind+": {"+example+"}"), &node); err != nil {
		return err
	}
	directory, err := filepath.Abs(exampleFiles)
	if err != nil {
		return err
	}
	var p server.Providers
	if err := p.Read(node.Content[0], directory); err != nil {
		return err
	}
	return errors.Join(p.Validate(1)...)
}

// code marks a default as code; a zero value stays empty.
func code(text string) string {
	if text == "" || text == "false" || text == "0" {
		return ""
	}
	return "`" + text + "`"
}

// sentence makes a text one that begins with a capital and ends with a full stop.
func sentence(text string) string {
	return strings.TrimSuffix(strings.ToUpper(text[:1])+text[1:], ".") + "."
}
