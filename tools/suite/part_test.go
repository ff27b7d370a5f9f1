package main

import (
	"os"
	"slices"
	"testing"
)

// A package that moves would leave its step unnoticed, as long as the step has another package and its tests another part.
func TestEachPackageThatAStepNamesHasTests(t *testing.T) {
	tests, err := findTests(os.DirFS("../.."))
	must(t, err)
	for _, p := range allParts() {
		for _, s := range p.steps {
			for _, pattern := range slices.Concat(s.packages, s.except) {
				matches := func(found test) bool { return position([]string{pattern}, found.dir) >= 0 }
				if !slices.ContainsFunc(tests, matches) {
					t.Errorf("part %s names %s, which has no tests: correct the path in tools/suite", p.name, pattern)
				}
			}
		}
	}
}
