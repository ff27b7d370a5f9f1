package main

import (
	"bytes"
	"errors"
	"fmt"
	"go/ast"
	"go/doc"
	"go/parser"
	"go/token"
	"io/fs"
	"path"
	"regexp"
	"slices"
	"strings"
)

// test is a test, a fuzz target or an example with output.
type test struct {
	dir    string
	name   string
	module string   // the directory of its module, if that is not the root
	tiers  []string // unit, long or real, and parts of soak

	// cases has those of its own body and of its helpers.
	cases []tierCase
	// mentions has the parts that any code of its package asks package tier for.
	mentions []string
}

var testName = regexp.MustCompile(`^(Test|Fuzz)($|[^a-z])`)

// findTests reads the tests and their tiers from the sources, without compiling them.
func findTests(tree fs.FS) ([]test, error) {
	var tests []test
	mentions := map[string][]string{}
	finders := map[string]*caseFinder{}
	err := fs.WalkDir(tree, ".", func(file string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if entry.IsDir() && isIgnored(file) {
			return fs.SkipDir
		}
		if !strings.HasSuffix(file, ".go") || isHidden(file) {
			return nil
		}
		source, err := fs.ReadFile(tree, file)
		if err != nil {
			return err
		}
		if !strings.HasSuffix(file, "_test.go") {
			return checkNamesNoTier(file, source)
		}
		parsed, err := parser.ParseFile(token.NewFileSet(), file, source, parser.ParseComments)
		if err != nil {
			return err
		}
		dir := path.Dir(file)
		tests = append(tests, testsOf(parsed, dir, moduleOf(tree, dir))...)
		mentions[dir] = append(mentions[dir], tiersBelow(parsed)...)
		if finders[dir] == nil {
			finders[dir] = &caseFinder{users: map[string][]string{}}
		}
		finders[dir].read(parsed, dir)
		return nil
	})
	cases := map[string]map[string][]tierCase{}
	for dir, finder := range finders {
		cases[dir] = finder.byFunction()
	}
	for i, t := range tests {
		tests[i].cases = cases[t.dir][t.name]
		tests[i].mentions = mentions[t.dir]
	}
	return tests, err
}

// checkNamesNoTier is for files without tests. Any package may use them, so checkTargets cannot tell who runs their cases.
func checkNamesNoTier(file string, source []byte) error {
	if !bytes.Contains(source, []byte(modulePrefix+"test/tier")) {
		return nil
	}
	parsed, err := parser.ParseFile(token.NewFileSet(), file, source, 0)
	if err != nil {
		return err
	}
	if tiers := tiersBelow(parsed); tiers != nil {
		return fmt.Errorf("%s names the tier %q, which only a _test.go file may: let the test pass the answer", file, tiers[0])
	}
	return nil
}

// isHidden is true of an editor's lock files, for example. Go leaves them out too.
func isHidden(file string) bool { return file != "." && strings.HasPrefix(path.Base(file), ".") }

func isIgnored(dir string) bool {
	isOutput := slices.Contains([]string{"bin", "tmp", "var", "tools/bin"}, dir)
	return isOutput || isHidden(dir) || path.Base(dir) == "testdata" || path.Base(dir) == "node_modules"
}

func moduleOf(tree fs.FS, dir string) string {
	for ; dir != "."; dir = path.Dir(dir) {
		if _, err := fs.Stat(tree, dir+"/go.mod"); err == nil {
			return dir
		}
	}
	return ""
}

func testsOf(file *ast.File, dir, module string) (tests []test) {
	for _, declaration := range file.Decls {
		f, isFunction := declaration.(*ast.FuncDecl)
		if !isFunction || f.Recv != nil || f.Name.Name == "TestMain" || !testName.MatchString(f.Name.Name) {
			continue
		}
		tests = append(tests, test{dir: dir, name: f.Name.Name, module: module, tiers: statedTiers(f.Body.List)})
	}
	for _, example := range doc.Examples(file) {
		if example.Output != "" || example.EmptyOutput {
			tests = append(tests, test{dir: dir, name: "Example" + example.Name, module: module, tiers: words("unit")})
		}
	}
	return tests
}

// statedTiers returns the tiers of a test with that body. A tier below the first line leaves it without any: the
// targets would select it as a unit test, and it would skip itself.
func statedTiers(body []ast.Stmt) []string {
	tiers := []string{"unit"}
	for line, statement := range body {
		expression, isExpression := statement.(*ast.ExprStmt)
		if !isExpression || tiersOf(expression.X) == nil {
			continue
		}
		if line > 0 {
			return nil
		}
		tiers = tiersOf(expression.X)
	}
	return tiers
}

func tiersBelow(root ast.Node) (tiers []string) {
	for node := range ast.Preorder(root) {
		tiers = append(tiers, tiersOf(node)...)
	}
	return tiers
}

// tiersOf returns the tier and the parts that a call of package tier names, and nil for any other node.
func tiersOf(node ast.Node) (tiers []string) {
	call, isCall := node.(*ast.CallExpr)
	if !isCall {
		return nil
	}
	function, isSelector := call.Fun.(*ast.SelectorExpr)
	if !isSelector || fmt.Sprint(function.X) != "tier" {
		return nil
	}
	name := function.Sel.Name
	if !slices.Contains(words("Long Real Soak In"), name) {
		return nil
	}
	if name == "Long" || name == "Real" {
		tiers = append(tiers, strings.ToLower(name))
	}
	for _, argument := range call.Args {
		if literal, isLiteral := argument.(*ast.BasicLit); isLiteral {
			tiers = append(tiers, strings.Trim(literal.Value, "\"`"))
		}
	}
	return tiers
}

// checkTargets fails for each test, and each piece of one, that no part would run.
func checkTargets(tests []test, parts []part) error {
	type place struct{ dir, tier string }
	running := map[place]bool{}
	for _, p := range parts {
		for _, s := range p.steps {
			for _, t := range s.choose(tests) {
				for _, tier := range s.tiers {
					running[place{t.dir, tier}] = true
				}
			}
		}
	}
	var problems []error
	need := func(subject string, at place) {
		if !running[at] {
			problems = append(problems,
				fmt.Errorf("%s: %s belongs to no target: no part in tools/suite runs %q there", at.dir, subject, at.tier))
			running[at] = true // once is enough
		}
	}
	for _, t := range tests {
		if t.tiers == nil {
			problems = append(problems, fmt.Errorf("%s: %s belongs to no target: state its tier in its first line", t.dir, t.name))
		}
		for _, tier := range t.tiers {
			need(t.name, place{t.dir, tier})
		}
	}
	for _, t := range tests {
		for _, tier := range t.mentions {
			need("a subtest or a case", place{t.dir, tier})
		}
	}
	if problems == nil {
		return checkCases(tests, parts)
	}
	return errors.Join(problems...)
}
