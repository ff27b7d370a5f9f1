// Command removalsdoc writes docs/reference/removals.md into a directory. It runs at the root of the repository.
// The cells come from the table of package disruption, and the meanings from the comments of its constants.
package main

import (
	_ "embed"
	"errors"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/asctl/as/internal/disruption"
)

//go:embed removals.md.tmpl
var layout string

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
	holds, holdsErr := constants("hold.go")
	actions, actionsErr := constants("policy.go")
	causes, causesErr := constants("cause.go")
	if err := errors.Join(holdsErr, actionsErr, causesErr); err != nil {
		return err
	}
	page := fmt.Appendf(nil, layout, cells(causes, holds, actions), meanings(holds), meanings(actions), meanings(causes))
	return os.WriteFile(filepath.Join(directory, "removals.md"), page, 0o644)
}

// constant is a hold, an action or a cause.
type constant struct {
	name    string // in words, such as "scale in"
	meaning string // its comment, without the name
}

var capital = regexp.MustCompile(`\B[A-Z]`)

// constants returns the commented constants of the file's first block, in their order.
func constants(file string) (found []constant, _ error) {
	parsed, err := parser.ParseFile(token.NewFileSet(), "internal/disruption/"+file, nil, parser.ParseComments)
	if err != nil {
		return nil, err
	}
	for _, declaration := range parsed.Decls {
		block, ok := declaration.(*ast.GenDecl)
		if !ok || block.Tok != token.CONST {
			continue
		}
		for _, spec := range block.Specs {
			value, ok := spec.(*ast.ValueSpec)
			if !ok || value.Doc == nil {
				break // counts and sets follow
			}
			name := value.Names[0].Name
			comment := strings.Join(strings.Fields(value.Doc.Text()), " ")
			found = append(found, constant{
				name:    strings.ToLower(capital.ReplaceAllString(name, " $0")),
				meaning: strings.TrimPrefix(comment, name+" "),
			})
		}
		return found, nil
	}
	return nil, fmt.Errorf("%s has no constants", file)
}

func cells(causes, holds, actions []constant) string {
	header := []string{"Cause"}
	for _, hold := range holds {
		header = append(header, hold.name)
	}
	table := row(header) + "|" + strings.Repeat("---|", len(header)) + "\n"
	for n, cause := range causes {
		line := []string{"**" + cause.name + "**"}
		for _, action := range disruption.Cause(n).Actions() { //nolint:gosec // there are few causes
			line = append(line, actions[action].name)
		}
		table += row(line)
	}
	return table
}

func row(cells []string) string { return "| " + strings.Join(cells, " | ") + " |\n" }

func meanings(all []constant) string {
	var list strings.Builder
	for _, c := range all {
		fmt.Fprintf(&list, "- **%s** %s\n", c.name, c.meaning)
	}
	return list.String()
}
