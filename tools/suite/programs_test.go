package main

import (
	"cmp"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// installedAs has the programs that come with another one.
var installedAs = map[string]string{"docker": "dockerd", "promtool": "prometheus", "ssh-keygen": "ssh"}

// A test that does not call NeedProgram would pass wherever its program happens to be installed.
func TestEachPartNamesTheProgramsThatItsTestsStart(t *testing.T) {
	t.Chdir("../..")
	tests, err := findTests(os.DirFS("."))
	must(t, err)
	started := map[string]map[string][]string{}
	for _, found := range tests {
		if started[found.dir] == nil {
			started[found.dir] = programsByFunction(t, found.dir)
		}
	}
	for _, p := range allParts() {
		available := slices.Concat(basePrograms, p.programs)
		for _, s := range p.steps {
			for _, chosen := range s.choose(tests) {
				for _, program := range started[chosen.dir][chosen.name] {
					if !slices.Contains(available, cmp.Or(installedAs[program], program)) {
						t.Errorf("%s: %s starts %s, which part %s does not name", chosen.dir, chosen.name, program, p.name)
					}
				}
			}
		}
	}
}

// programsByFunction returns what the functions in a package's test files start, also through the others that they call.
func programsByFunction(t *testing.T, dir string) map[string][]string {
	calls := callsByFunction(t, dir)
	started := map[string][]string{}
	for function := range calls {
		reached := []string{function}
		for i := 0; i < len(reached); i++ {
			for _, call := range calls[reached[i]] {
				if program := programOf(call); program != "" {
					started[function] = append(started[function], program)
				}
				if callee, isName := call.Fun.(*ast.Ident); isName && !slices.Contains(reached, callee.Name) {
					reached = append(reached, callee.Name)
				}
			}
		}
	}
	return started
}

// callsByFunction leaves out methods, since only their types tell who calls them.
func callsByFunction(t *testing.T, dir string) map[string][]*ast.CallExpr {
	files, err := filepath.Glob(dir + "/[^.]*_test.go")
	must(t, err)
	calls := map[string][]*ast.CallExpr{}
	for _, file := range files {
		parsed, err := parser.ParseFile(token.NewFileSet(), file, nil, parser.SkipObjectResolution)
		must(t, err)
		for _, declaration := range parsed.Decls {
			function, isFunction := declaration.(*ast.FuncDecl)
			if !isFunction || function.Recv != nil {
				continue
			}
			for node := range ast.Preorder(function) {
				if call, isCall := node.(*ast.CallExpr); isCall {
					calls[function.Name.Name] = append(calls[function.Name.Name], call)
				}
			}
		}
	}
	return calls
}

// programOf returns the literal name that a call of package exec looks up in PATH, or "".
func programOf(call *ast.CallExpr) string {
	argument := slices.Index([]string{"exec.Command", "exec.CommandContext"}, types.ExprString(call.Fun))
	if argument < 0 {
		return ""
	}
	name, isLiteral := call.Args[argument].(*ast.BasicLit)
	if !isLiteral || strings.Contains(name.Value, "/") {
		return ""
	}
	return strings.Trim(name.Value, "\"`")
}

func TestAScriptCannotStartAProgramThatItsPartDoesNotName(t *testing.T) {
	installed := t.TempDir()
	must(t, os.WriteFile(installed+"/haproxy", []byte("#!/bin/sh\n"), 0o755))
	t.Setenv("PATH", installed+":"+os.Getenv("PATH"))
	t.Chdir(t.TempDir())
	must(t, os.MkdirAll(logDirectory, 0o755))
	var runs []string // side by side, so none may change the stand-ins of another
	names := words("socat socat haproxy")
	for _, named := range names {
		standIns, err := hideUnnamed(part{name: "one", programs: words(named)})
		must(t, err)
		runs = append(runs, standIns)
	}
	for i, named := range names {
		output, err := exec.Command("sh", "-c", "PATH="+runs[i]+":$PATH; haproxy").CombinedOutput()
		if (err == nil) != (named == "haproxy") {
			t.Errorf("in a part with %s: %v: %s", named, err, output)
		}
	}
}

func TestNoPartLosesWhatAllTargetsNeed(t *testing.T) {
	for _, program := range unnamedBy(part{}) {
		if slices.Contains(basePrograms, program) {
			t.Errorf("%s is hidden, since one part names it", program)
		}
	}
}
