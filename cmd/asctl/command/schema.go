package command

import (
	"context"
	"fmt"
	"slices"

	"github.com/asctl/as/cmd/asctl/changeset"
	"github.com/asctl/as/cmd/asctl/manifest"
)

// ManifestKinds returns the kinds that manifests may have, in the order of apply.
func ManifestKinds() []manifest.Kind { return slices.Clone(changeset.ManifestKinds) }

func schemaVerb() verb {
	return verb{
		name: "schema", short: "Write the JSON Schema of manifests, for editors",
		long: `With the schema in a file, editors that use the YAML language server complete and check a manifest that begins with

  # yaml-language-server: $schema=as.schema.json

The command needs no server.`,
		examples: []string{"schema"},
		check:    plainOnly,
		run: func(_ context.Context, c *call) error {
			schema, err := manifest.Schema(changeset.ManifestKinds)
			if err != nil {
				return err
			}
			_, err = fmt.Fprintf(c.Out, "%s\n", schema)
			return err
		},
	}
}
