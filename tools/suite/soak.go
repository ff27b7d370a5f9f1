package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
)

// soakRun runs parts of soak one after the other, and records their results in the table.
type soakRun struct {
	runner
	parts   []part   // all of soak
	names   []string // of those that the user asks for; nil: the table decides
	minutes float64  // the budget; 0: none
	environ []string
}

func (r *soakRun) run(ctx context.Context) error {
	start := time.Now()
	standings, err := standingsOf(r.parts, r.tests)
	if err != nil {
		return err
	}
	var results []partResult
	for _, s := range those(standings, r.wants) {
		fits := r.minutes == 0 || time.Since(start).Minutes()+s.minutes <= r.minutes
		if fits && ctx.Err() == nil {
			results = append(results, r.runAndRecord(ctx, s))
		}
	}
	if results == nil {
		fmt.Fprintln(r.out, "No part has run.")
	} else {
		err = report(r.out, results)
	}
	return errors.Join(err, context.Cause(ctx), r.printWhatIsLeft())
}

func (r *soakRun) wants(s standing) bool {
	switch {
	case r.only != "" && !s.hasOneOf(r.tests):
		return false
	case r.names != nil:
		return slices.Contains(r.names, s.name)
	case r.minutes > 0 || r.only != "":
		return true
	}
	return !s.isGreen
}

// runAndRecord keeps the result of a whole part, if the tree was the same commit before and after it.
func (r *soakRun) runAndRecord(ctx context.Context, s standing) partResult {
	one := r.runner
	if one.seed == "" && r.only == "" { // a test that the user names does not wait for its turn
		one.seed = strconv.FormatUint(s.seed, 10)
	}
	commit, err := r.testedCommit()
	if err != nil {
		fmt.Fprintf(r.out, "=== %s will not be recorded: %v\n", s.name, err)
		return one.runPart(ctx, s.part)
	}
	result := one.runPart(ctx, s.part)
	commitAfter, err := r.testedCommit()
	switch {
	case ctx.Err() != nil:
		err = errors.New("it was interrupted")
	case err == nil && commitAfter != commit:
		err = errors.New("another commit was checked out meanwhile")
	case err == nil:
		err = writeRow(s.name, s.after(result, commit))
	}
	if err != nil {
		fmt.Fprintf(r.out, "=== %s is not recorded: %v\n", s.name, err)
	}
	return result
}

// testedCommit returns the commit for which a result would count, or why it would count for none.
func (r *soakRun) testedCommit() (string, error) {
	if r.only != "" {
		return "", errors.New("ONLY selects its tests")
	}
	if index := slices.IndexFunc(r.environ, changesTests); index >= 0 {
		name, _, _ := strings.Cut(r.environ[index], "=")
		return "", fmt.Errorf("the environment variable %s is changed", name)
	}
	return cleanCommit()
}

// changesTests reports whether an entry of the environment can shorten a part, or give it other programs, cases or
// files. The usual values are those of tools/suite.sh.
func changesTests(entry string) bool {
	name, value, _ := strings.Cut(entry, "=")
	if name == "GOFLAGS" {
		return slices.ContainsFunc(words(value), func(flag string) bool {
			name, _, _ := strings.Cut(flag, "=")
			return !slices.Contains(words("-buildvcs -gcflags -mod -modcacherw -trimpath"), name)
		})
	}
	family, _, _ := strings.Cut(name, "_")
	isReadByTests := slices.Contains(words("AS COMPOSE FUZZ RAPID SOAK"), family)
	isUsual := value == "" || slices.Contains(words("RAPID_SEED=1 RAPID_CHECKS=50"), entry)
	return isReadByTests && !isUsual
}

func (r *soakRun) printWhatIsLeft() error {
	standings, err := standingsOf(r.parts, r.tests)
	if err != nil {
		return err
	}
	left := those(standings, standing.isDue)
	if left == nil {
		fmt.Fprintln(r.out, "\nNothing is left for the next run.")
		return nil
	}
	fmt.Fprintf(r.out, "\nLeft for the next run, about %.0f minutes: %s\n", minutesOf(left), namesOf(left))
	tooLong := those(left, func(s standing) bool { return s.minutes >= r.minutes })
	if r.minutes > 0 && tooLong != nil {
		fmt.Fprintf(r.out, "These need a budget of more than %g minutes: %s\n", r.minutes, namesOf(tooLong))
	}
	return nil
}
