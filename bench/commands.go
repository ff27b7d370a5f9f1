package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/asctl/as/internal/providers/dockertest"
)

const (
	commandsGoal = "COMMANDS"
	// growthLimit is how many times the CPU time and memory of a command may grow with ten times the input.
	growthLimit = 15
)

// axis is something of which users may have many, with the commands whose cost can depend on it.
type axis struct {
	name  string
	usual int
	// settings returns the node's configuration. nil: simSettings.
	settings func(context.Context, *singleNode) (string, error)
	// fill writes the input files, and gives the node what no measured command creates. It may be nil.
	fill func(context.Context, *singleNode) error
	// commands run in this order.
	commands []command
}

// command is a call of an interface.
type command struct {
	via surface
	// line has the arguments of asctl, or an HTTP request as its client reads it.
	line string
	// item is a text that the output has at least once for each unit of the size. Empty: it need not list all.
	item string
	// step names a command that goals compare with another. Those that change the state run once.
	step string
}

// The steps of an input's life.
const (
	created   = "creation"
	unchanged = "unchanged apply"
	diffed    = "diff"
	changed   = "change"
	deleted   = "deletion"
)

// commandGrowth has the costs of a command at the usual size, and at ten times that.
type commandGrowth struct {
	Axis      string `json:"axis"`
	Size      int    `json:"size"` // the usual one
	Interface string `json:"interface"`
	Command   string `json:"command"`
	Usual     usage  `json:"usual"`
	Tenfold   usage  `json:"tenfold"`
}

// measureCommands runs the commands of each axis on a new node at both sizes. It runs only if it is named, because main must
// have entered a network namespace for its engine.
func measureCommands(ctx context.Context, o options, dir string, r *report) error {
	if !o.only[commandsGoal] {
		return nil
	}
	wanted, err := chooseAxes(o.axes)
	if err != nil {
		return err
	}
	engine, err := startAppEngine(ctx, 1)
	if err != nil {
		return err
	}
	defer engine.Close()
	var failures []error
	for _, a := range wanted {
		fmt.Fprintf(os.Stderr, "  %s\n", a.name)
		if err := a.measure(ctx, o, filepath.Join(dir, a.name), engine, r); err != nil {
			failures = append(failures, fmt.Errorf("%s: %w", a.name, err))
		}
	}
	return errors.Join(failures...)
}

// chooseAxes returns the axes with the names, which are separated by commas, or all.
func chooseAxes(names string) (chosen []axis, _ error) {
	if names == "" {
		return axes, nil
	}
	for name := range strings.SplitSeq(names, ",") {
		n := slices.IndexFunc(axes, func(a axis) bool { return a.name == name })
		if n < 0 {
			return nil, fmt.Errorf("--axes: there is no axis %q; bench/README.md lists them", name)
		}
		chosen = append(chosen, axes[n])
	}
	return chosen, nil
}

func (a axis) measure(ctx context.Context, o options, dir string, engine *dockertest.Host, r *report) error {
	size := o.size(a.usual)
	usual, err := a.runAll(ctx, newSingleNode(o, filepath.Join(dir, "usual"), engine, size))
	if err != nil {
		return err
	}
	tenfold, err := a.runAll(ctx, newSingleNode(o, filepath.Join(dir, "tenfold"), engine, 10*size))
	if err != nil {
		return err
	}
	steps := map[string]usage{}
	for n, c := range a.commands {
		r.Commands = append(r.Commands, commandGrowth{a.name, size, c.via.name, c.line, usual[n], tenfold[n]})
		steps[c.step] = tenfold[n]
	}
	for _, pair := range [][2]string{{unchanged, diffed}, {deleted, created}} {
		ours, hasOurs := steps[pair[0]]
		peer, hasPeer := steps[pair[1]]
		if hasOurs && hasPeer {
			what := fmt.Sprintf("%d %s: %s beside %s", 10*size, a.name, pair[0], pair[1])
			addBeside(r, commandsGoal, what, []usage{ours}, []usage{peer})
		}
	}
	return nil
}

// runAll returns the usage of each command.
func (a axis) runAll(ctx context.Context, s *singleNode) (all []usage, err error) {
	defer s.close()
	if err := s.start(ctx, a.settings); err != nil {
		return nil, err
	}
	if a.fill != nil {
		if err := a.fill(ctx, s); err != nil {
			return nil, fmt.Errorf("fill in %d: %w", s.size, err)
		}
	}
	for _, c := range a.commands {
		runs := make([]usage, s.repeat)
		if slices.Contains([]string{created, changed, deleted}, c.step) {
			runs = runs[:1]
		}
		for n := range runs {
			runs[n], err = s.withNodeUsage(func() (usage, error) { return c.via.call(ctx, s, c) })
			if err != nil {
				return nil, fmt.Errorf("%s, at size %d: %w", c.line, s.size, err)
			}
		}
		slices.SortFunc(runs, func(x, y usage) int { return cmp.Compare(x.cpuMillis(), y.cpuMillis()) })
		all = append(all, runs[len(runs)/2])
	}
	return all, nil
}

// addBeside adds rows for the time and for the CPU time of runs that were made in turn.
func addBeside(r *report, goal, what string, ours, peers []usage) {
	wall := row{Goal: goal, What: what + ", time", Unit: "ms"}
	cpu := row{Goal: goal, What: what + ", CPU time of client and node", Unit: "ms"}
	for n := range ours {
		wall.OurRuns = append(wall.OurRuns, ours[n].Millis)
		wall.Peers = append(wall.Peers, peers[n].Millis)
		cpu.OurRuns = append(cpu.OurRuns, ours[n].cpuMillis())
		cpu.Peers = append(cpu.Peers, peers[n].cpuMillis())
	}
	r.add(wall)
	r.add(cpu)
}
