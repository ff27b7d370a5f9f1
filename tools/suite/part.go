package main

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

const installer = "tools/install.sh"

// part is what one job of CI or soak runs. It depends on no other part.
type part struct {
	name     string
	target   string   // test-long or test-real, if that target of make has it
	programs []string // for tools/install.sh
	steps    []step

	// paths has the files and folders whose change makes a part of soak due, besides the folders of its tests.
	paths []string
	// followsEachChange lets such a change put the part before older ones.
	followsEachChange bool

	// computes marks a part of CI that no clock judges. It runs beside the others, in the CPU time that they leave.
	computes bool
}

func (p part) hasOneOf(tests []test) bool {
	return slices.ContainsFunc(p.steps, func(s step) bool { return s.choose(tests) != nil })
}

func (p part) watchedPaths(tests []test) []string {
	paths := slices.Clone(p.paths)
	for _, s := range p.steps {
		for _, t := range s.choose(tests) {
			paths = append(paths, t.dir)
		}
	}
	slices.Sort(paths)
	return slices.Compact(paths)
}

// timeout bounds the tests of one package. Those that compute may wait long for the CPU.
func (p part) timeout() time.Duration {
	if p.computes {
		return 3 * time.Hour
	}
	return 45 * time.Minute
}

// step is a command, or one run of "go test" on the tests of some tiers.
type step struct {
	name string
	env  []string
	// command is the whole step if that has no tiers. Otherwise it gets "go test …" as further arguments.
	command []string
	// beside lets the next step start without waiting for this one.
	beside bool

	tiers    []string
	packages []string // directories in the order in which they start; "x/..." includes those below x. Default: all
	except   []string
	module   string // the directory of another module, which command enters
	race     bool
	period   int      // if set, the tests take turns: so many runs of soak in a row have them all
	flags    []string // with -v, the terminal also gets the output of the tests that pass
}

var words = strings.Fields

func allParts() []part { return slices.Concat(ciParts(), soakParts()) }

// partsNamed returns the parts with these names, and those of the targets among the names.
func partsNamed(names []string) ([]part, error) {
	byName := map[string][]part{"ci": ciParts(), "soak": soakParts()}
	var known []string
	for _, p := range allParts() {
		byName[p.name] = []part{p}
		known = append(known, p.name)
		if p.target != "" {
			byName[p.target] = append(byName[p.target], p)
		}
	}
	var parts []part
	for _, name := range names {
		if byName[name] == nil {
			return nil, fmt.Errorf("there is no part %q; the parts are: %s", name, strings.Join(known, ", "))
		}
		parts = append(parts, byName[name]...)
	}
	return parts, nil
}

// choose returns the tests of the step, in the order of its packages.
func (s step) choose(tests []test) (chosen []test) {
	for _, t := range tests {
		hasTier := slices.ContainsFunc(t.tiers, func(tier string) bool { return slices.Contains(s.tiers, tier) })
		isIncluded := s.packages == nil || position(s.packages, t.dir) >= 0
		if hasTier && isIncluded && position(s.except, t.dir) < 0 && t.module == s.module {
			chosen = append(chosen, t)
		}
	}
	slices.SortStableFunc(chosen, func(a, b test) int { return position(s.packages, a.dir) - position(s.packages, b.dir) })
	return chosen
}

// position returns the index of the first pattern that matches the directory, or -1.
func position(patterns []string, dir string) int {
	return slices.IndexFunc(patterns, func(pattern string) bool {
		if parent, isTree := strings.CutSuffix(pattern, "..."); isTree {
			return strings.HasPrefix(dir+"/", parent)
		}
		return dir == pattern
	})
}

// commandLine returns the command that runs the chosen tests. only is the user's own pattern for -run, or "".
func (s step) commandLine(chosen []test, only string, timeout time.Duration) []string {
	if s.tiers == nil {
		return s.command
	}
	line := slices.Concat(s.command, words("go test -json -vet=off -timeout "+timeout.String()))
	if s.race {
		line = append(line, "-race")
	}
	var packages, names []string
	for _, t := range chosen {
		names = append(names, t.name)
		if dir := "./" + strings.TrimPrefix(t.dir, s.module); !slices.Contains(packages, dir) {
			packages = append(packages, dir)
		}
	}
	// Tests of other tiers skip themselves, but unit tests have no line for that.
	pattern := only
	if !slices.Contains(s.tiers, "unit") || s.period > 0 {
		_, subtests, _ := strings.Cut(only, "/")
		pattern = "^(" + strings.Join(names, "|") + ")$/" + subtests
	}
	if pattern != "" {
		line = append(line, "-run", strings.TrimSuffix(pattern, "/"))
	}
	return slices.Concat(line, packages, s.flags)
}
