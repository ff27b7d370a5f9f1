package main

import (
	"cmp"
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

	tree       tree  // as it was at the start
	unrecorded error // why the run records nothing, or nil
}

func (r *soakRun) run(ctx context.Context) error {
	start := time.Now()
	lock, err := lockTable()
	if err != nil {
		return err
	}
	defer lock.Close()
	r.tree, r.unrecorded = r.testedTree()
	standings, err := standingsOf(r.parts, r.tests)
	if err != nil {
		return err
	}
	wanted := those(standings, r.wants)
	if wanted == nil {
		fmt.Fprintln(r.out, "Soak is green. With MINUTES, it also runs the parts that have changed, and the oldest.")
		return nil
	}
	var results []partResult
	var stopped error
	for _, s := range wanted {
		fits := r.minutes == 0 || time.Since(start).Minutes()+s.nextMinutes() <= r.minutes
		mustRun := r.names != nil || r.only != "" || s.outcome == failed
		if !fits && mustRun {
			stopped = errors.Join(stopped, fmt.Errorf("%s does not fit into %g minutes, and has not run", s.name, r.minutes))
		}
		if !fits || ctx.Err() != nil {
			continue
		}
		if _, err := checkRow(s.name, s.stored); err != nil {
			stopped = errors.Join(stopped, err)
			break
		}
		result, err := r.runAndRecord(ctx, s)
		results = append(results, result)
		if err != nil {
			stopped = errors.Join(stopped, fmt.Errorf("soak has stopped after %s: %w", s.name, err))
			break
		}
	}
	if results == nil {
		err = fmt.Errorf("no part fits into %g minutes", r.minutes)
	} else {
		err = r.conclude(results)
	}
	if r.unrecorded != nil {
		fmt.Fprintf(r.out, "Nothing is recorded: %v\n", r.unrecorded)
	} else if kept := those(standings, func(s standing) bool { return s.foreign != nil }); kept != nil {
		fmt.Fprintf(r.out, "Nothing is recorded for %s: %v\n", namesOf(kept), kept[0].foreign)
	} else if results != nil {
		fmt.Fprintf(r.out, "Commit %s, also after a failure.\n", tableFile)
	}
	return errors.Join(err, stopped, context.Cause(ctx), r.printWhatIsLeft())
}

func (r *soakRun) wants(s standing) bool {
	switch {
	case r.only != "" && !s.hasOneOf(r.selected()):
		return false
	case r.names != nil:
		return slices.Contains(r.names, s.name)
	case r.minutes > 0 || r.only != "":
		return true
	}
	return !s.isGreen
}

// runAndRecord runs a part, and returns an error if the run must stop. It must once the tree has changed, since the parts
// and their tests are those of its start. A pass does not count then. A failure does, since a test that fails may leave
// a file.
func (r *soakRun) runAndRecord(ctx context.Context, s standing) (partResult, error) {
	one := r.runner
	one.edited = s.edited
	if one.seed == "" {
		one.seed = strconv.FormatUint(s.seed, 10)
		if !s.needsAllTurns() {
			one.turn = one.seed
		}
	}
	if reason := cmp.Or(r.unrecorded, s.foreign); reason != nil {
		fmt.Fprintf(r.out, "=== %s will not be recorded: %v\n", s.name, reason)
		return one.runPart(ctx, s.part), nil
	}
	endWatch, err := watchTree()
	if err != nil {
		return failedPart(s.name, err), err
	}
	running := s.during(r.tree.commit)
	if err := writeRow(s.name, running); err != nil {
		_, _ = endWatch() // nothing has run
		return failedPart(s.name, err), err
	}
	result := one.runPart(ctx, s.part)
	changed := r.tree.checkUnchanged(endWatch)
	counts := changed == nil || result.total().Failures != nil
	isDecided := ctx.Err() == nil || result.total().FailedByItself
	next := running
	if counts && isDecided {
		next = s.after(result, r.tree.commit, s.needsAllTurns() || s.turns > 1)
	}
	next = next.withFailedTests(result, s.part, r.tests)
	return result, errors.Join(changed, replaceRow(s.name, running, next))
}

// testedTree returns the tree for which results count, or why they count for none.
func (r *soakRun) testedTree() (tree, error) {
	if r.only != "" {
		return tree{}, errors.New("ONLY selects its tests")
	}
	if index := slices.IndexFunc(r.environ, changesTests); index >= 0 {
		name, _, _ := strings.Cut(r.environ[index], "=")
		return tree{}, fmt.Errorf("the environment variable %s is changed", name)
	}
	start := time.Now().UnixNano()
	for _, entry := range r.environ {
		_, _ = fmt.Sscanf(entry, "SUITE_START=%d", &start) // other entries leave it
	}
	return cleanTree(start)
}

// changesTests reports whether an entry of the environment can shorten a part, or give it other programs, cases or
// files. The usual values are those of tools/suite.sh.
func changesTests(entry string) bool {
	name, value, _ := strings.Cut(entry, "=")
	if name == "GOFLAGS" {
		return slices.ContainsFunc(words(value), func(flag string) bool {
			name, _, _ := strings.Cut(flag, "=")
			return !slices.Contains(words("-buildvcs -gcflags -mod -modcacherw -p -trimpath"), name)
		})
	}
	family, _, _ := strings.Cut(name, "_")
	isReadByTests := slices.Contains(words("AS COMPOSE FUZZ GOARCH GOEXPERIMENT GOOS GORACE PLATFORMS PROXMOX RAPID SOAK"), family)
	isUsual := value == "" || slices.Contains(words("RAPID_SEED=1 RAPID_CHECKS=50 GORACE=atexit_sleep_ms=0"), entry)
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
	tooLong := those(left, func(s standing) bool { return s.nextMinutes() >= r.minutes })
	if r.minutes > 0 && tooLong != nil {
		fmt.Fprintf(r.out, "These need a budget of more than %g minutes: %s\n", r.minutes, namesOf(tooLong))
	}
	failing := those(left, func(s standing) bool { return s.outcome == failed })
	if r.names == nil && r.unrecorded == nil && failing != nil {
		return fmt.Errorf("these parts are still failing: %s", namesOf(failing))
	}
	return nil
}
