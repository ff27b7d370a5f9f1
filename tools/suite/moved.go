package main

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// A failure must not vanish because its test has moved: soak would turn green as soon as the old part passes without it.
// So a row names the tests that have failed, and its part must have them until it passes.

// failedTestPattern finds the test in a failure such as "test/cluster TestCrash/leader did not finish".
var failedTestPattern = regexp.MustCompile(`^(\S+) ((?:Test|Fuzz)\w*)`)

// withFailedTests returns the row with the tests that have failed in a run, beside those of earlier runs.
func (r row) withFailedTests(result partResult, p part, tests []test) row {
	for _, failure := range result.total().Failures {
		match := failedTestPattern.FindStringSubmatch(failure)
		if match == nil {
			continue
		}
		if name := match[1] + ":" + match[2]; p.hasTest(name, tests) {
			r = r.naming(name)
		}
	}
	return r
}

// naming returns the row with further failed tests.
func (r row) naming(failedTests string) row {
	names := words(r.failedTests + " " + failedTests)
	slices.Sort(names)
	r.failedTests = strings.Join(slices.Compact(names), " ")
	return r
}

// checkOrphans fails if a part that has not passed is gone, or has lost a test that has failed.
func (t table) checkOrphans(parts []part, tests []test) error {
	for name, r := range t {
		if !r.needsAllTurns() {
			continue
		}
		index := slices.IndexFunc(parts, func(p part) bool { return p.name == name })
		if index < 0 {
			return fmt.Errorf("%s: part %s is %s, and gone: give its seed and result, \"%d %s\", to each part that has its tests now",
				tableFile, name, r.outcome, r.seed, r.resultText())
		}
		for _, failedTest := range words(r.failedTests) {
			if !parts[index].hasTest(failedTest, tests) {
				return fmt.Errorf("%s: %s has failed in part %s, which no longer has it: write the row %q without that name, "+
					"and give the seed and the result to the part that has the test now",
					tableFile, failedTest, name, strings.ReplaceAll(r.line(name), "\t", " "))
			}
		}
	}
	return nil
}

// hasTest takes "directory:name", since packages share names such as TestContract. A name alone stands for any package.
func (p part) hasTest(name string, tests []test) bool {
	isAnother := func(t test) bool { return name != t.name && name != t.dir+":"+t.name }
	return p.hasOneOf(slices.DeleteFunc(slices.Clone(tests), isAnother))
}
