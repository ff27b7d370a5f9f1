package internal_test

import (
	"errors"
	"go/ast"
	"go/importer"
	"go/parser"
	"go/token"
	"go/types"
	"path/filepath"
	"strings"
	"testing"
)

// Instances share their InstanceSpec. An assignment such as i.Zone = zone compiles, and would change
// other instances, on the leader only.
func TestSpecsOfInstancesAreChangedOnlyByChangeSpec(t *testing.T) {
	c := &typeChecker{fset: token.NewFileSet(), standard: importer.Default(), packages: map[string]*types.Package{}}
	c.info.Selections = map[*ast.SelectorExpr]*types.Selection{}
	for _, pkg := range pure { // only these write the state
		if !within(pkg, "internal") { // asctl has no state
			continue
		}
		if _, err := c.Import(module + pkg); err != nil {
			t.Fatal(err)
		}
	}
	spec := c.packages[module+"internal/autoscaling"].Scope().Lookup("InstanceSpec").Type()
	shared := map[types.Object]bool{}
	for field := range spec.Underlying().(*types.Struct).Fields() {
		shared[field] = true
	}
	permitted := 0
	for _, file := range c.files {
		for n := range ast.Preorder(file) {
			for _, target := range targetsOf(n) {
				selector, _ := target.(*ast.SelectorExpr)
				switch s := c.info.Selections[selector]; {
				case s == nil || !shared[s.Obj()]:
				case len(s.Index()) > 1: // through the instance
					t.Errorf("%s: other instances share %s; use ChangeSpec", c.fset.Position(target.Pos()), selector.Sel)
				default:
					permitted++
				}
			}
		}
	}
	if permitted == 0 {
		t.Error("not even the assignments within ChangeSpec were found")
	}
}

// targetsOf returns what a statement assigns to.
func targetsOf(n ast.Node) []ast.Expr {
	switch n := n.(type) {
	case *ast.AssignStmt:
		return n.Lhs
	case *ast.IncDecStmt:
		return []ast.Expr{n.X}
	}
	return nil
}

// typeChecker finds the types in packages of this module. Those of other modules stay unknown.
type typeChecker struct {
	fset     *token.FileSet
	standard types.Importer
	packages map[string]*types.Package
	files    []*ast.File
	info     types.Info
}

func (c *typeChecker) Import(path string) (*types.Package, error) {
	dir, ours := strings.CutPrefix(path, module+"internal/")
	switch {
	case !strings.Contains(path, "."):
		return c.standard.Import(path)
	case !ours:
		return nil, errors.ErrUnsupported
	case c.packages[path] != nil:
		return c.packages[path], nil
	}
	names, _ := filepath.Glob(filepath.Join(dir, "*.go")) // the pattern is valid
	var files []*ast.File
	for _, name := range names {
		if strings.HasSuffix(name, "_test.go") {
			continue
		}
		file, err := parser.ParseFile(c.fset, name, nil, parser.SkipObjectResolution)
		if err != nil {
			return nil, err
		}
		files = append(files, file)
	}
	c.files = append(c.files, files...)
	config := types.Config{Importer: c, Error: func(error) {}}
	c.packages[path], _ = config.Check(path, c.fset, files, &c.info) // the errors are about unknown types
	return c.packages[path], nil
}
