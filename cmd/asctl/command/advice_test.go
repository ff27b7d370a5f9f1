package command

import (
	"go/ast"
	"go/parser"
	"go/token"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/asctl/as/cmd/asctl/app"
)

// Not every finding is in a golden file, so this reads the calls that build commands. A variable or placeholder is 3.
func TestEveryCommandThatExplainBuildsCanBeTyped(t *testing.T) {
	files, _ := filepath.Glob("../../../internal/explain/*.go")
	seen := 0
	for _, name := range files {
		file, err := parser.ParseFile(token.NewFileSet(), name, nil, 0)
		if err != nil {
			t.Fatal(err)
		}
		for node := range ast.Preorder(file) {
			call, isCall := node.(*ast.CallExpr)
			if !isCall || len(call.Args) < 3 {
				continue
			}
			if f, _ := call.Fun.(*ast.Ident); f.String() != "asctl" {
				continue
			}
			var words []string
			for _, arg := range call.Args[1:] {
				if variable, _ := arg.(*ast.Ident); variable.String() == "flag" {
					continue // the source does not tell which
				}
				word := "3"
				if takesDuration := slices.Contains(words, "--warmup") || slices.Contains(words, "--max-busy-time"); takesDuration {
					word = "3s"
				}
				if takesPool := slices.Contains(words, "--balancer"); takesPool {
					word = "edge/web"
				}
				if literal, is := arg.(*ast.BasicLit); is && literal.Value != `"MAX"` && literal.Value != `"N"` {
					word = strings.Trim(literal.Value, `"`)
				}
				word = strings.ReplaceAll(word, "TIME", "2026-01-31T18:00:00Z")
				word = strings.ReplaceAll(word, "SIZE", "512Mi")
				word = strings.ReplaceAll(word, "=N", "=3")
				words = append(words, strings.Fields(word)...)
			}
			seen++
			root := New(&app.App{Env: func(string) string { return "" }})
			if c, _, _ := root.Find(words); c.HasSubCommands() {
				t.Errorf("%s: %v has no verb", name, words)
			} else if err := typed(root, words); err != nil {
				t.Errorf("%s: %v: %v", name, words, err)
			}
		}
	}
	if seen < 30 {
		t.Errorf("only %d commands were found", seen)
	}
}
