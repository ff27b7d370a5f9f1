package command

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/asctl/as/cmd/asctl/app"
	"github.com/asctl/as/cmd/asctl/compose/driver"
	"github.com/asctl/as/cmd/asctl/compose/translate"
	"github.com/asctl/as/cmd/asctl/output"
)

func convertVerb() verb {
	var files []string
	var flags driver.Flags
	return verb{
		name: "convert", short: "Print a Compose project as manifests",
		long: `It needs no cluster. Variables, .env, env_file, extends, include, profiles and several -f mean the same as in
Docker Compose. Each key that AS does not follow gets a warning, and all refusals are listed together.

A value that comes from a variable or from env_file becomes a secret, and is not printed. The first comment lists the
commands that create the namespace and set the secrets. Manifests have no order: asctl apply -f compose.yaml follows
depends_on, and sets the secrets itself.`,
		examples: []string{
			"convert -f compose.yaml > shop.yaml",
			"convert -f compose.yaml --hostname web=shop.example.com --image web=registry.example.com/shop:7",
		},
		args: moreFiles(&files),
		setup: func(c *call) {
			c.command.Flags().StringSliceVarP(&files, "filename", "f", nil,
				"Compose `file`, or - for standard input; may be repeated")
			_ = c.command.MarkFlagFilename("filename", "yaml", "yml", "json")
			addComposeFlags(c, &flags)
		},
		check: plainOnly,
		run:   func(ctx context.Context, c *call) error { return convertCompose(ctx, c, files, &flags) },
	}
}

func convertCompose(ctx context.Context, c *call, files []string, flags *driver.Flags) error {
	if len(files) == 0 {
		return app.Usagef("-f FILE is required")
	}
	in, err := driver.ReadFiles(c.App, files)
	if err != nil {
		return err
	}
	project, err := in.Translate(ctx, c.App, flags)
	if err != nil {
		return err
	}
	var text bytes.Buffer
	for _, line := range convertedHeader(project) {
		fmt.Fprintln(&text, strings.TrimSpace("# "+strings.ReplaceAll(output.Escape(project.MaskText(line)), "\n", " ")))
	}
	for _, s := range project.Services {
		s.Group.MemoryReservationMib = cmp.Or(s.Group.MemoryReservationMib, s.MemoryReservationMiB)
		manifests, err := s.Masked().Manifest(project.Namespace, nil)
		if err != nil {
			return err
		}
		text.WriteString("---\n")
		text.Write(manifests)
	}
	for _, warning := range project.Warnings {
		c.Note("warning: %s", warning)
	}
	for _, note := range project.Notes {
		c.Note("note: %s", note)
	}
	for _, s := range project.Services {
		if s.IsUnbuilt() {
			c.Note("warning: %s: %s: its image %s lacks a hash: build the image, and put in what asctl image push prints",
				s.At, s.Name, s.Configuration.Image)
		}
		if len(s.Credentials) > 0 {
			c.Note("warning: %s: %s", s.At, maskedNote(s))
		}
		if s.Overlap == translate.OverlapWithoutData && s.Group.GetMaxSize() == 1 {
			c.Note("warning: %s: %s: if its image declares a VOLUME that has no mount, each deploy loses that data; "+
				"--volume %[2]s:PATH=NAME keeps it", s.At, s.Name)
		}
	}
	_, err = c.Out.Write(text.Bytes())
	return err
}

// convertedHeader says what the manifests need, and what they lose.
func convertedHeader(p *translate.Project) []string {
	lines := []string{"The Compose project " + p.Name + ". Before asctl apply, it needs:", ""}
	lines = append(lines, "  asctl namespace create "+p.Namespace)
	var notes []string
	hasOrder := false
	for _, s := range p.Services {
		for _, secret := range s.Secrets {
			line := "  asctl secret set -n " + p.Namespace + " " + secret.ID
			if secret.File != "" {
				line += " --from-file " + translate.ShellWords(secret.File)
			}
			lines = append(lines, line+"   # "+secret.Use()+" of "+s.Name)
		}
		hasOrder = hasOrder || len(s.DependsOn) > 0
		if s.QueueNote != "" {
			notes = append(notes, s.QueueNote+".")
		}
		if s.Once {
			notes = append(notes, s.Name+" runs once for each version of its configuration, and no other group waits for it.")
		}
		if len(s.Credentials) > 0 {
			notes = append(notes, maskedNote(s)+".")
		}
	}
	if hasOrder {
		notes = append(notes,
			"Manifests have no depends_on: all groups start and deploy together, and AS restarts what exits.")
	}
	if slices.ContainsFunc(p.Services, func(s *translate.Service) bool { return len(s.Secrets) > 0 }) {
		notes = append(notes, "A changed secret starts no deploy: run asctl group refresh GROUP --all.")
	}
	if len(notes) > 0 {
		lines = append(lines, "")
	}
	return append(lines, notes...)
}

func maskedNote(s *translate.Service) string {
	names := "${" + strings.Join(slices.Sorted(maps.Keys(s.Credentials)), "}, ${") + "}"
	return fmt.Sprintf("service %s is printed with %s in place of what may be a secret: "+
		"put the value back before you apply the manifest", s.Name, names)
}
