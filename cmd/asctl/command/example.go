package command

import (
	"context"
	"fmt"
	"io/fs"
	"slices"
	"strings"

	"github.com/asctl/as/cmd/asctl/output"
	builtin "github.com/asctl/as/examples"
)

func exampleVerb() verb {
	name := ""
	return verb{
		name: "example", short: "List the built-in manifests and files of commands, or print one",
		long: `With "asserver --dev" running, this serves http://127.0.0.1:7500/:

  asctl example web | asctl apply -f - --wait`,
		examples: []string{"example", "example web"},
		args: []argument{{
			label: "NAME", optional: true,
			complete: func(context.Context, *call, []string, string) ([]string, bool) { return exampleNames(), false },
			read: func(_ *call, words []string) error {
				name = strings.TrimSuffix(words[0], ".yaml")
				if !slices.Contains(exampleNames(), name) {
					return fmt.Errorf("%q is not one of %s", words[0], strings.Join(exampleNames(), ", "))
				}
				return nil
			},
		}},
		check: plainOnly,
		run: func(_ context.Context, c *call) error {
			if name != "" {
				_, err := fmt.Fprint(c.Out, exampleText(name))
				return err
			}
			rows := [][]string{{"NAME", "SUMMARY"}}
			for _, name := range exampleNames() {
				summary, _, _ := strings.Cut(exampleText(name), "\n")
				rows = append(rows, []string{name, strings.Trim(summary, "# .")})
			}
			return output.WriteTable(c.Out, rows, c.Style())
		},
	}
}

func exampleNames() (names []string) {
	manifests, _ := fs.Glob(builtin.Manifests, "*.yaml") // the patterns are valid
	commands, _ := fs.Glob(builtin.Manifests, "commands/*.yaml")
	for _, file := range slices.Concat(manifests, commands) {
		names = append(names, strings.TrimSuffix(file, ".yaml"))
	}
	return names
}

// exampleText returns the manifest of one of exampleNames.
func exampleText(name string) string {
	text, _ := builtin.Manifests.ReadFile(name + ".yaml")
	return string(text)
}
