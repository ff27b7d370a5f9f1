package main

import (
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// Some targets call "go test" themselves, and neither CI nor soak runs them.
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
		if !strings.Contains(command[0], "$(NAMED_TEST)") {
			t.Errorf("the Makefile's -run %s needs $(NAMED_TEST), or it passes if the test is skipped", command[1])
		}
		pattern := regexp.MustCompile(command[1])
		dir := command[2]
		if !slices.ContainsFunc(tests, func(found test) bool { return found.dir == dir && pattern.MatchString(found.name) }) {
			t.Errorf("the Makefile's -run %s selects no test in the package that follows it, %q", pattern, dir)
		}
	}
}

func TestANamedTestMustRunAndPass(t *testing.T) {
	for script, passes := range map[string]bool{
		`echo "--- PASS: TestA (0s)"`:                                    true,
		`echo "--- PASS: TestA (0s)"; exit 1`:                            false,
		`echo "--- PASS: TestA (0s)"; echo "    --- SKIP: TestA/7 (0s)"`: false,
		`echo "testing: warning: no tests to run"; echo PASS`:            false,
	} {
		out, err := exec.Command("../must-pass.sh", "sh", "-c", script).CombinedOutput()
		if (err == nil) != passes {
			t.Errorf("%s: got %v:\n%s", script, err, out)
		}
	}
}

// It says so before it installs or compiles anything.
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
