package main

import (
	"os"
	"os/exec"
	"regexp"
	"slices"
	"testing"
)

// Some targets call "go test" themselves, which passes if a rename leaves its pattern without a test.
func TestEachPatternOfTheMakefileSelectsATest(t *testing.T) {
	t.Chdir("../..")
	tests, err := findTests(os.DirFS("."))
	must(t, err)
	makefile, err := os.ReadFile("Makefile")
	must(t, err)
	commands := regexp.MustCompile(`(?m)^\t.* -run (\S+)(?: \./(\S+))?`).FindAllStringSubmatch(string(makefile), -1)
	if commands == nil {
		t.Fatal("no command of the Makefile has -run")
	}
	for _, command := range commands {
		pattern := regexp.MustCompile(command[1])
		dir := command[2]
		if !slices.ContainsFunc(tests, func(found test) bool { return found.dir == dir && pattern.MatchString(found.name) }) {
			t.Errorf("the Makefile's -run %s selects no test in the package that follows it, %q", pattern, dir)
		}
	}
}

// Its test would skip itself, and the target would pass.
func TestMakeMonthFailsWithoutRoot(t *testing.T) {
	makefile, err := os.ReadFile("../../Makefile")
	must(t, err)
	t.Chdir(t.TempDir())
	must(t, os.WriteFile("Makefile", makefile, 0o644))
	must(t, os.WriteFile("id", []byte("#!/bin/sh\necho 1000\n"), 0o755))
	out, err := exec.Command("sh", "-c", `PATH="$PWD:$PATH" make month; echo exit $?`).CombinedOutput()
	must(t, err)
	want(t, string(out), `needs root.*\n.*\*\*\*`, "exit 2")
}
