package main

import (
	"hash/crc32"
	"regexp"
	"slices"
	"strconv"

	"github.com/asctl/as/test/tier"
)

// inTurn returns about one test in period, and the edited ones. A test's turn follows from its name, so that a new
// test moves no other.
func (r *runner) inTurn(tests []test, period int) []test {
	turn, err := strconv.ParseUint(r.turn, 10, 32)
	if takeTurns := err == nil && r.only == "" && period > 1; !takeTurns {
		return tests
	}
	hasTurn := func(t test) bool { return tier.IsTurn(turn, int(crc32.ChecksumIEEE([]byte(t.name))), period) }
	if !slices.ContainsFunc(tests, hasTurn) {
		return tests
	}
	return slices.DeleteFunc(slices.Clone(tests), func(t test) bool { return !hasTurn(t) && !slices.Contains(r.edited, t.name) })
}

// turnOfCases returns the turn for tier.HasTurn. It rises by one between two runs of a test, or a test that has only the
// even turns would never run its odd cases. A test that the user names runs them all.
func (r *runner) turnOfCases(s step) string {
	turn, err := strconv.Atoi(r.turn)
	if err != nil || r.only != "" {
		return ""
	}
	return strconv.Itoa(turn / max(s.period, 1))
}

// These match lines of a diff that shows each changed function whole.
var (
	addedTest         = regexp.MustCompile(`^\+func (Test\w*)`)
	addedOrEditedTest = regexp.MustCompile(`^[+ ]func (Test\w*)`)
)

// editedTests returns the names of the tests that were added or edited since a part's pass. If HEAD has no such pass,
// it returns those that were added since the release.
func (h history) editedTests(p part, r row) (names []string, _ error) {
	if !slices.ContainsFunc(p.steps, func(s step) bool { return s.period > 1 }) {
		return nil, nil
	}
	base := h.release
	pattern := addedTest
	if r.outcome == passed && h.age(r.commit) >= 0 {
		base = r.commit
		pattern = addedOrEditedTest
	}
	// By default, git takes any unindented word for the start of a function, such as "services:" in a string.
	lines, err := git("-c", "diff.default.xfuncname=^(func|type|var|const) ", "diff", "--function-context",
		"--unified=0", "--inter-hunk-context=0", "--no-color", "--no-ext-diff", base, "--", "*_test.go")
	for _, line := range lines {
		if match := pattern.FindStringSubmatch(line); match != nil {
			names = append(names, match[1])
		}
	}
	return names, err
}

// countTurns returns how many turns' worth of tests the next run has. It does not see the cases of tier.HasTurn.
func (s standing) countTurns(tests []test) float64 {
	usual := runner{turn: strconv.FormatUint(s.seed, 10)}
	next := runner{turn: usual.turn, edited: s.edited}
	turns := 1.0
	for _, one := range s.steps {
		all := one.choose(tests)
		period := float64(one.period)
		extra := len(next.inTurn(all, one.period)) - len(usual.inTurn(all, one.period))
		if s.needsAllTurns() {
			turns = max(turns, period)
		} else if extra > 0 {
			turns = max(turns, min(period, 1+period*float64(extra)/float64(len(all))))
		}
	}
	return turns
}

// nextMinutes is the expected time of the next run. The table has that of one turn.
func (s standing) nextMinutes() float64 { return s.minutes * s.turns }
