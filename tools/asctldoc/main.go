// Command asctldoc writes docs/reference/asctl.md, the reference of asctl, from the commands' own help.
// usage: asctldoc DIRECTORY
package main

import (
	"bytes"
	"cmp"
	"fmt"
	"log"
	"os"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"github.com/asctl/as/cmd/asctl/app"
	"github.com/asctl/as/cmd/asctl/command"
)

func main() {
	log.SetFlags(0)
	if len(os.Args) != 2 {
		log.Fatal("usage: asctldoc DIRECTORY")
	}
	root := command.New(&app.App{Env: func(string) string { return "" }})
	if err := os.WriteFile(filepath.Join(os.Args[1], "asctl.md"), reference(root), 0o644); err != nil {
		log.Fatal(err)
	}
}

// width is the width of the flags' descriptions in columns.
const width = 120

func reference(root *cobra.Command) []byte {
	var b bytes.Buffer
	fmt.Fprintf(&b, "# asctl\n\n<!-- Generated from the help of the commands by tools/asctldoc. -->\n\n")
	writeCommand(&b, root)
	fmt.Fprint(&b, "## Commands\n\n")
	for _, c := range root.Commands() {
		writeEntry(&b, c, c.CommandPath(), "")
	}
	b.WriteString("\n")
	for _, c := range root.Commands() {
		writeSection(&b, c, "##")
	}
	return append(bytes.TrimRight(b.Bytes(), "\n"), '\n')
}

// writeEntry writes a line of the list of commands, and those of the commands below.
func writeEntry(b *bytes.Buffer, c *cobra.Command, name, indent string) {
	fmt.Fprintf(b, "%s- [%s](#%s): %s\n", indent, name, anchor(c), c.Short)
	for _, below := range c.Commands() {
		writeEntry(b, below, below.Name(), indent+"  ")
	}
}

// writeSection writes the help of a command, and below it that of the commands below.
func writeSection(b *bytes.Buffer, c *cobra.Command, level string) {
	fmt.Fprintf(b, "%s %s\n\n", level, c.CommandPath())
	writeCommand(b, c)
	for _, below := range c.Commands() {
		writeSection(b, below, level+"#")
	}
}

// anchor returns the anchor that Markdown gives the title of a command.
func anchor(c *cobra.Command) string { return strings.ReplaceAll(c.CommandPath(), " ", "-") }

// writeCommand writes the help of one command, without those below it.
func writeCommand(b *bytes.Buffer, c *cobra.Command) {
	writeText(b, cmp.Or(c.Long, c.Short+"."))
	if c.Runnable() && !c.HasSubCommands() {
		fmt.Fprintf(b, "Usage: `%s`\n\n", c.UseLine())
	}
	if examples := unindent(c.Example); strings.Contains(examples, "\n") {
		writeBlock(b, examples)
	} else if examples != "" {
		fmt.Fprintf(b, "Example: `%s`\n\n", examples)
	}
	flags := c.LocalFlags()
	if !c.HasParent() {
		fmt.Fprint(b, "All commands have these flags:\n\n")
	}
	if divided := command.DividedFlags(c); divided != "" {
		writeBlock(b, unindent(divided))
	} else if flags.HasAvailableFlags() {
		writeBlock(b, unindent(flags.FlagUsagesWrapped(width)))
	}
}

// writeText writes paragraphs. Those with indented lines become blocks.
func writeText(b *bytes.Buffer, text string) {
	for paragraph := range strings.SplitSeq(text, "\n\n") {
		lead, block, found := strings.Cut("\n"+paragraph, "\n  ")
		if lead = strings.TrimSpace(lead); lead != "" {
			fmt.Fprintf(b, "%s\n\n", lead)
		}
		if found {
			writeBlock(b, unindent("  "+block))
		}
	}
}

func writeBlock(b *bytes.Buffer, text string) {
	fmt.Fprintf(b, "```\n%s\n```\n\n", strings.TrimRight(text, "\n"))
}

// unindent removes the two spaces at the beginning of each line.
func unindent(text string) string {
	return strings.TrimPrefix(strings.ReplaceAll(text, "\n  ", "\n"), "  ")
}
