package main

import (
	"os"
	"os/exec"
	"testing"
)

// slowFuzzer stands for go. It prints what that does for a target whose 50 known inputs outlast the time, or which skips itself.
const slowFuzzer = `#!/bin/sh
case $* in
env* | *FuzzSkips*) ;;
*"-fuzztime 1s"*) echo "fuzz: elapsed: 1s, gathering baseline coverage: 6/50 completed" ;;
*) echo "fuzz: elapsed: 9s, execs: $*" ;;
esac
`

func TestFuzzingPassesOnlyAfterNewInputs(t *testing.T) {
	here, err := os.Getwd()
	must(t, err)
	t.Setenv("TOOLS", here+"/..")
	p := newProject(t)
	must(t, os.WriteFile("var/go", []byte(slowFuzzer), 0o644))
	p.sh(`chmod +x var/go; cp "$TOOLS/fuzz.sh" "$TOOLS/go-env.sh" tools; git config color.ui always`)
	for target, pattern := range map[string]string{"FuzzSlow": `-fuzz \^FuzzSlow\$ -fuzztime 150x .*\nexit 0`, "FuzzSkips": `did not run\)\nexit 1`} {
		p.sh("echo func " + target + " >a/untracked_test.go")
		for _, turn := range words("0 1 2 3") {
			t.Setenv("SOAK_TURN", turn)
			out, err := exec.Command("sh", "-c", `PATH="$PWD/var:$PATH" tools/fuzz.sh 1s; echo exit $?`).CombinedOutput()
			must(t, err)
			want(t, string(out), pattern)
		}
	}
}
