package main

import (
	"errors"
	"fmt"
	"go/ast"
	"slices"
)

// tierCase is the code that a test or a helper runs only in one tier.
type tierCase struct{ dir, function, tier string }

// caseFinder finds the tests that can reach each case of a package. It goes by names, so where two methods have one,
// each of their users gets a case of its own, which no other can run for it.
type caseFinder struct {
	cases    []tierCase
	declared []string
	users    map[string][]string // the functions and variables that have a name in their declarations
}

func (f *caseFinder) read(file *ast.File, dir string) {
	ast.Inspect(file, func(node ast.Node) bool {
		switch declaration := node.(type) {
		case *ast.FuncDecl:
			f.add(dir, declaration.Name.Name, node)
		case *ast.ValueSpec:
			for _, name := range declaration.Names {
				f.add(dir, name.Name, node)
			}
		default:
			return true
		}
		return false
	})
}

func (f *caseFinder) add(dir, name string, declaration ast.Node) {
	f.declared = append(f.declared, name)
	for node := range ast.Preorder(declaration) {
		if used, isName := node.(*ast.Ident); isName {
			f.users[used.Name] = append(f.users[used.Name], name)
		}
		for _, tier := range tiersOf(node) {
			f.cases = append(f.cases, tierCase{dir, name, tier})
		}
	}
}

// byFunction returns the cases that each function reaches.
func (f *caseFinder) byFunction() map[string][]tierCase {
	reached := map[string][]tierCase{}
	var reach func(name string, c tierCase)
	reach = func(name string, c tierCase) {
		if slices.Contains(reached[name], c) {
			return
		}
		reached[name] = append(reached[name], c)
		isAmbiguous := slices.Contains(f.declared[slices.Index(f.declared, name)+1:], name)
		for _, user := range f.users[name] {
			if isAmbiguous && user != name {
				reach(user, tierCase{c.dir, user, c.tier})
			} else {
				reach(user, c)
			}
		}
	}
	for _, c := range f.cases {
		reach(c.function, c)
	}
	return reached
}

// checkCases fails for a subtest or a case whose tier selects none of the tests that reach it.
func checkCases(tests []test, parts []part) error {
	running := map[tierCase]bool{}
	for _, p := range parts {
		for _, s := range p.steps {
			for _, t := range s.choose(tests) {
				for _, c := range t.cases {
					running[c] = running[c] || slices.Contains(s.tiers, c.tier)
				}
			}
		}
	}
	var problems []error
	for _, t := range tests {
		for _, c := range t.cases {
			if !running[c] {
				problems = append(problems,
					fmt.Errorf("%s: a case of %s belongs to no target: name %q in the test's first line", t.dir, t.name, c.tier))
			}
		}
	}
	return errors.Join(problems...)
}
