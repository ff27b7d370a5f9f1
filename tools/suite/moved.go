package main

import (
	"go/parser"
	"go/token"
	"os"
	"path"
	"slices"
	"strings"
)

// followMovedTests takes the pass from each part that has got a test of a failed or unfinished part. That may be the test
// which failed, and soak would turn green as soon as its old part passes without it.
func (r *soakRun) followMovedTests() error {
	rows, err := readTable()
	if err != nil {
		return err
	}
	var moved []test
	for _, p := range r.parts {
		if last := rows.row(p.name); last.needsAllTurns() {
			moved = append(moved, p.lostSince(last.commit, r.tests)...)
		}
	}
	for _, p := range r.parts {
		last := rows.row(p.name)
		if last.outcome != passed || !p.hasOneOf(moved) {
			continue
		}
		isChanged, err := hasChanged(last.commit, p.watchedPaths(moved))
		if hasPassedSince := err == nil && !isChanged; hasPassedSince {
			continue
		}
		if err := writeRow(p.name, last.during(r.tree.commit)); err != nil {
			return err
		}
	}
	return nil
}

// lostSince returns those of today's tests that the part had in a commit, and has no longer. It goes by their names, and
// finds none if the clone lacks the commit.
func (p part) lostSince(commit string, tests []test) []test {
	had := map[string]bool{}
	files, _ := git("diff", "--name-only", "--no-renames", "--diff-filter=MD", `-Gtier\.`, commit, "--", "*_test.go")
	for _, file := range files {
		lines, _ := git("show", commit+":"+file) // an empty file does not parse
		parsed, err := parser.ParseFile(token.NewFileSet(), file, strings.Join(lines, "\n"), 0)
		if err != nil {
			continue
		}
		dir := path.Dir(file)
		for _, t := range testsOf(parsed, dir, moduleOf(os.DirFS("."), dir)) {
			had[t.name] = had[t.name] || p.hasOneOf([]test{t})
		}
	}
	for _, s := range p.steps {
		for _, t := range s.choose(tests) {
			delete(had, t.name)
		}
	}
	return slices.DeleteFunc(slices.Clone(tests), func(t test) bool { return !had[t.name] })
}
