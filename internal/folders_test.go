package internal_test

import (
	"go/ast"
	"os"
	"slices"
	"strings"
	"testing"
)

// A folder of internal is one layer of the design. The rules of importrules_test.go narrow this for each package.
type folder struct {
	name    string
	imports string // the other folders that it may import, all of which stand before it
	why     string
}

var folders = []folder{
	{"sys", "", "memory, time and units know nothing of scaling"},
	{"autoscaling", "", "the records are the vocabulary of all other folders"},
	{"trust", "autoscaling", "an identity names grants, and needs no state"},
	{"fsm", "autoscaling", "facts know neither who decides them nor how they are replicated"},
	{"cluster", "sys autoscaling trust fsm", "replication does not know what is decided"},
	{"metrics", "sys autoscaling", "samples are not state"},
	{"providers", "sys autoscaling trust", "providers carry out, and read no state"},
	{"simulate", "autoscaling", "asctl runs it without a server"},
	{"core", "autoscaling fsm metrics providers", "decisions read facts, samples and the providers' contracts, and have no effect"},
	{"explain", "autoscaling fsm core", "no decision depends on how it is explained"},
	{"scheduler", "autoscaling trust fsm metrics providers core explain", "effects follow from decisions, and know neither Raft nor the API"},
	{"rpc", "sys autoscaling trust fsm cluster metrics core explain", "the API meets the scheduler only in the state, and calls no provider"},
	{"server", "sys autoscaling trust fsm cluster metrics providers core explain scheduler rpc", "only it knows all components"},
}

func folderOf(pkg string) (name string, isInternal bool) {
	rest, isInternal := strings.CutPrefix(pkg, "internal/")
	name, _, _ = strings.Cut(rest, "/")
	return name, isInternal
}

func indexOfFolder(name string) int {
	return slices.IndexFunc(folders, func(f folder) bool { return f.name == name })
}

func TestNoImportBetweenFoldersPointsUp(t *testing.T) {
	for n, f := range folders {
		for imported := range strings.FieldsSeq(f.imports) {
			if !slices.ContainsFunc(folders[:n], func(below folder) bool { return below.name == imported }) {
				t.Errorf("%s may import %s, which is not below it", f.name, imported)
			}
		}
	}
	for _, f := range sources(t) {
		name, isInternal := folderOf(f.pkg)
		if !isInternal {
			continue
		}
		n := indexOfFolder(name)
		if n < 0 {
			t.Errorf("%s: internal/%s is no layer of the design; put the package into one", f.name, name)
			continue
		}
		for _, imported := range f.imports {
			other, isInternal := folderOf(strings.TrimPrefix(imported, module))
			if isInternal && other != name && !slices.Contains(strings.Fields(folders[n].imports), other) {
				t.Errorf("%s imports %s; %s must not: %s", f.name, imported, name, folders[n].why)
			}
		}
	}
}

func TestTheMapHasTheFoldersInTheirOrder(t *testing.T) {
	page, err := os.ReadFile("../ARCHITECTURE.md")
	if err != nil {
		t.Fatal(err)
	}
	rest := string(page)
	for _, f := range folders {
		_, after, isFound := strings.Cut(rest, "\n| `"+f.name+"` |")
		if !isFound {
			t.Fatalf("the map lacks a row for %s, or has it too early", f.name)
		}
		rest = after
	}
}

func TestAssessTakesNoTransaction(t *testing.T) {
	for _, f := range sources(t) {
		if !within(f.pkg, "internal/core/assess") {
			continue
		}
		for node := range ast.Preorder(f.file) {
			if selector, ok := node.(*ast.SelectorExpr); ok && selector.Sel.Name == "Tx" {
				t.Errorf("%s: assess only reads; take an fsm.Reader, or move the function to lifecycle", f.fset.Position(node.Pos()))
			}
		}
	}
}
