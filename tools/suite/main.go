// Command suite runs the parts of CI and soak. A part installs its programs, and selects its tests by the tier that
// their first line states (package test/tier). parts_ci.go and parts_soak.go define the parts, and skips.go lists the
// tests that may skip themselves. Run it as tools/suite.sh, which sets the compiler's flags.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"syscall"
)

const usage = `usage: tools/suite.sh [-only PATTERN] COMMAND NAME...

A NAME is a part, or one of the targets ci, test-long, test-real and soak. PATTERN selects tests as "go test -run" does.

  run       runs the parts, and goes on after a failure
  resume    runs those that have not passed on this commit
  install   installs their programs
  list      prints their names
  tests     prints their tests`

func main() {
	only := flag.String("only", "", "")
	flag.Usage = func() { fmt.Fprintln(os.Stderr, usage) }
	flag.Parse()
	if flag.NArg() < 2 {
		flag.Usage()
		os.Exit(2)
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM, syscall.SIGHUP)
	err := execute(ctx, flag.Arg(0), flag.Args()[1:], *only)
	stop()
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func execute(ctx context.Context, command string, names []string, only string) error {
	parts, err := partsNamed(names)
	if err != nil {
		return err
	}
	switch command {
	case "list":
		for _, p := range parts {
			fmt.Println(p.name)
		}
		return nil
	case "install":
		return install(ctx, parts)
	case "tests", "run", "resume":
	default:
		return errors.New(usage)
	}

	tests, err := findTests(os.DirFS("."))
	if err != nil {
		return err
	}
	if err := checkTargets(tests, allParts()); err != nil {
		return err
	}
	r := &runner{tests: tests, out: os.Stdout, isCI: os.Getenv("CI") != "", resumes: command == "resume"}
	if err := r.keepOnly(only, parts); err != nil {
		return err
	}
	if command == "tests" {
		printTests(r.tests, parts)
		return nil
	}
	return r.run(ctx, parts)
}

func install(ctx context.Context, parts []part) error {
	var programs []string
	for _, p := range parts {
		programs = append(programs, p.programs...)
	}
	script := exec.CommandContext(ctx, installer, programs...)
	script.Stdout = os.Stdout
	script.Stderr = os.Stderr
	return script.Run()
}

func printTests(tests []test, parts []part) {
	for _, p := range parts {
		for _, s := range p.steps {
			for _, t := range s.choose(tests) {
				fmt.Println(p.name, t.dir, t.name)
			}
		}
	}
}
