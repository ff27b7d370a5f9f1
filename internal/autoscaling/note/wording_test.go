package note

import (
	"flag"
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
)

var update = flag.Bool("update", false, "add new codes to testdata/codes.txt")

// definition is a line of the table.
type definition struct {
	code   string
	values []string // their names
	least  int      // values that are not optional
}

// table reads the files wording*.go, since the names of functions exist only there.
func table(t *testing.T) map[string]definition {
	t.Helper()
	all := map[string]definition{}
	names, _ := filepath.Glob("wording*.go") // the pattern is valid
	for _, name := range names {
		if !strings.HasSuffix(name, "_test.go") {
			readTable(t, name, all)
		}
	}
	return all
}

func readTable(t *testing.T, name string, all map[string]definition) {
	t.Helper()
	file, err := parser.ParseFile(token.NewFileSet(), name, nil, 0)
	if err != nil {
		t.Fatal(err)
	}
	ast.Inspect(file, func(n ast.Node) bool {
		if v, ok := n.(*ast.ValueSpec); ok {
			args := v.Values[0].(*ast.CallExpr).Args
			d := definition{code: literal(t, args[0])}
			template := literal(t, args[1])
			for at, part := range strings.Split(template, "{")[1:] {
				name, _, _ := strings.Cut(part, "}")
				name, _, _ = strings.Cut(name, "...")
				d.values = append(d.values, strings.TrimSuffix(name, ":time"))
				before := strings.Join(strings.Split(template, "{")[:at+1], "{")
				if strings.Count(before, "[") == strings.Count(before, "]") {
					d.least = at + 1
				}
			}
			all[v.Names[0].Name] = d
		}
		return true
	})
}

func literal(t *testing.T, e ast.Expr) string {
	t.Helper()
	if sum, ok := e.(*ast.BinaryExpr); ok {
		return literal(t, sum.X) + literal(t, sum.Y)
	}
	s, err := strconv.Unquote(e.(*ast.BasicLit).Value)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// TestNotesHaveTheirValues checks every call in the module as the compiler would if each
// note had a function of its own.
func TestNotesHaveTheirValues(t *testing.T) {
	definitions, used := table(t), map[string]bool{"quoted": true}
	for _, onlyInOldRecords := range []string{
		"HostNeedsSize", "LevelRaised", "OlderStateNotSaved", "EndpointsTooEarly", "MemoryAllowsOne", "MoveAwaitsMemory", "CannotComeBack",
	} {
		used[onlyInOldRecords] = true
	}
	set := token.NewFileSet()
	err := filepath.WalkDir("../../..", func(name string, _ fs.DirEntry, err error) error {
		if err != nil || !strings.HasSuffix(name, ".go") || strings.HasSuffix(name, ".pb.go") {
			return err
		}
		source, err := os.ReadFile(name)
		if err != nil || !strings.Contains(string(source), `internal/autoscaling/note"`) {
			return err
		}
		file, err := parser.ParseFile(set, name, source, 0)
		if err != nil {
			return err
		}
		ast.Inspect(file, func(n ast.Node) bool {
			if called := noteName(n); called != "" {
				used[called] = true
			}
			call, ok := n.(*ast.CallExpr)
			if !ok || call.Ellipsis.IsValid() {
				return true
			}
			d, ok := definitions[noteName(call.Fun)]
			if ok && !slices.Contains([]string{"ALL", "POINTS", "ACTIVITY_ENDED"}, d.code) &&
				(len(call.Args) < d.least || len(call.Args) > len(d.values)) {
				t.Errorf("%s: %s has %d values, want %v", set.Position(call.Pos()), d.code, len(call.Args), d.values)
			}
			return true
		})
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	for name, d := range definitions {
		if !used[name] {
			t.Errorf("nothing makes a note %s (%s)", name, d.code)
		}
	}
}

func noteName(n ast.Node) string {
	if s, ok := n.(*ast.SelectorExpr); ok {
		if x, ok := s.X.(*ast.Ident); ok && x.Name == "note" {
			return s.Sel.Name
		}
	}
	return ""
}

// TestCodesKeepTheirMeaning compares the table with the codes that logs may contain.
func TestCodesKeepTheirMeaning(t *testing.T) {
	const name = "testdata/codes.txt"
	content, err := os.ReadFile(name)
	if err != nil && !*update {
		t.Fatal(err)
	}
	known := strings.Fields(strings.ReplaceAll(string(content), " ", ","))
	var lines []string
	for _, d := range table(t) {
		lines = append(lines, strings.Join(append([]string{d.code}, d.values...), ","))
	}
	slices.Sort(lines)
	for _, old := range known {
		if !slices.ContainsFunc(lines, func(line string) bool { return line == old || strings.HasPrefix(line, old+",") }) {
			t.Errorf("%s is in logs and must stay in the table with these values", old)
		}
	}
	if now := strings.ReplaceAll(strings.Join(lines, "\n")+"\n", ",", " "); now != string(content) && !t.Failed() {
		if !*update {
			t.Fatal("there are new codes or values: go test -update adds them")
		}
		if err := os.WriteFile(name, []byte(now), 0o644); err != nil {
			t.Fatal(err)
		}
	}
}
