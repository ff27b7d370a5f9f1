// Command removalsdoc writes docs/reference/removals.md into a directory. It runs at the root of the repository.
// The cells come from the table of package disruption, and all that names them for users from words.yaml.
package main

import (
	_ "embed"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/asctl/as/internal/core/disruption"
)

//go:embed removals.md.tmpl
var layout string

//go:embed words.yaml
var wordsFile string

func main() {
	if len(os.Args) != 2 {
		fmt.Fprintln(os.Stderr, "usage: removalsdoc DIRECTORY")
		os.Exit(2)
	}
	if err := write(os.Args[1]); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func write(directory string) error {
	code, err := readSource(os.DirFS("."))
	if err != nil {
		return err
	}
	text, err := page(code, wordsFile)
	if err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(directory, "removals.md"), []byte(text), 0o644)
}

func page(code source, wordsYAML string) (string, error) {
	w, err := readWords(wordsYAML, code)
	if err != nil {
		return "", fmt.Errorf("tools/removalsdoc/words.yaml: %w", err)
	}
	var sections []string
	for _, t := range w.Topics {
		sections = append(sections, section(t, w, code.causes))
	}
	return fmt.Sprintf(layout, meanings(w.Actions), meanings(w.Holds), strings.Join(sections, "\n")), nil
}

func meanings(terms []term) string {
	var list strings.Builder
	for _, t := range terms {
		fmt.Fprintf(&list, "- **%s**: %s\n", t.Word, t.Meaning)
	}
	return list.String()
}

// section returns the topic's heading, table and notes.
func section(t topic, w words, causes []string) string {
	header := []string{"What you did or saw"}
	for _, hold := range w.Holds {
		header = append(header, hold.Word)
	}
	var text strings.Builder
	fmt.Fprintf(&text, "### %s\n\n%s|%s\n", t.Title, row(header), strings.Repeat("---|", len(header)))
	for _, c := range t.Causes {
		cells := []string{c.label()}
		for _, action := range disruption.Cause(slices.Index(causes, c.Constant)).Actions() { //nolint:gosec // there are few causes
			cells = append(cells, w.Actions[action].Word)
		}
		text.WriteString(row(cells))
	}
	if t.Notes != "" {
		text.WriteString("\n" + t.Notes)
	}
	return text.String()
}

func row(cells []string) string { return "| " + strings.Join(cells, " | ") + " |\n" }
