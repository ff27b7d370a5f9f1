package main

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"text/tabwriter"
)

// urgency orders the parts for a budget, the most urgent first.
type urgency int

const (
	hasFailed urgency = iota
	isNewOrChanged
	isUnchanged
)

// standing is what the table and the history say of a part.
type standing struct {
	part
	row
	urgency urgency
	age     int  // in commits
	isGreen bool // it has passed since the last release, and not failed after that
	remark  string
	foreign error // why no result of HEAD may replace the row, or nil
	stored  row   // as the file has it, even if another is in force

	edited []string // the names of tests that do not wait for their turn
	turns  float64  // the size of the next run: 1, or more if tests run out of turn
}

// isDue reports whether the part has a reason to run, other than its age.
func (s standing) isDue() bool { return !s.isGreen || s.urgency != isUnchanged }

// standingsOf returns the parts in the order in which a budget runs them.
func standingsOf(parts []part, tests []test) ([]standing, error) {
	stored, err := readTable()
	if err != nil {
		return nil, err
	}
	h, err := readHistory()
	if err != nil {
		return nil, err
	}
	rows, err := h.inForce(stored, parts, tests)
	if err != nil {
		return nil, err
	}
	standings := make([]standing, len(parts))
	for i, p := range parts {
		standings[i], err = h.standingOf(p, rows.row(p.name), tests)
		if err != nil {
			return nil, err
		}
		standings[i].edited, err = h.editedTests(p, standings[i].row)
		if err != nil {
			return nil, err
		}
		standings[i].turns = standings[i].countTurns(tests)
		standings[i].stored = stored.row(p.name)
		standings[i].foreign = h.checkOwn(p.name, standings[i].stored)
	}
	slices.SortStableFunc(standings, func(a, b standing) int {
		return cmp.Or(cmp.Compare(a.urgency, b.urgency), cmp.Compare(b.age, a.age))
	})
	return standings, nil
}

func (h history) standingOf(p part, r row, tests []test) (standing, error) {
	s := standing{part: p, row: r, urgency: isNewOrChanged, age: len(h.commits)}
	switch {
	case r.outcome == failed:
		s.urgency = hasFailed
		return s, nil
	case r.outcome != passed:
		return s, nil
	case h.age(r.commit) < 0:
		s.remark = "which this branch does not have"
		return s, nil
	}
	isChanged, err := hasChanged(r.commit, p.watchedPaths(tests))
	s.isGreen = h.isSinceRelease(r.commit)
	if !s.isGreen {
		s.remark = "before the last release"
	} else if isChanged {
		s.remark = "changed since"
	}
	if !isChanged {
		s.urgency = isUnchanged
	}
	countsAsNew := isChanged && p.followsEachChange
	if !countsAsNew {
		s.age = h.age(r.commit)
	}
	return s, err
}

// printStatus prints the standings, and returns an error unless soak is green.
func printStatus(out io.Writer, standings []standing) error {
	aligned := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	fmt.Fprintln(aligned, "PART\tMINUTES\tRESULT")
	for _, s := range standings {
		result := s.resultText()
		if s.remark != "" {
			result += ", " + s.remark
		}
		fmt.Fprintf(aligned, "%s\t%s\t%s\n", s.name, s.minutesText(), result)
	}
	aligned.Flush()
	estimated := those(standings, func(s standing) bool { return s.isEstimate })
	fmt.Fprintf(out, "\nA cycle takes %.0f minutes, of which %.0f are estimates (~).\n", minutesOf(standings), minutesOf(estimated))

	missing := those(standings, func(s standing) bool { return !s.isGreen })
	if missing == nil {
		fmt.Fprintln(out, "Soak is green: each part has passed since the last release, and none is failing.")
		return nil
	}
	text := fmt.Sprintf("Soak is not green: %d of %d parts have yet to pass, which takes \"make soak\" about %.0f minutes.",
		len(missing), len(standings), minutesOf(missing))
	if failing := those(missing, func(s standing) bool { return s.outcome == failed }); failing != nil {
		text += "\nFailing: " + namesOf(failing)
	}
	return errors.New(text)
}

func those(standings []standing, matches func(standing) bool) (some []standing) {
	for _, s := range standings {
		if matches(s) {
			some = append(some, s)
		}
	}
	return some
}

func minutesOf(standings []standing) (sum float64) {
	for _, s := range standings {
		sum += s.minutes
	}
	return sum
}

func namesOf(standings []standing) string {
	var names []string
	for _, s := range standings {
		names = append(names, s.name)
	}
	return strings.Join(names, " ")
}
