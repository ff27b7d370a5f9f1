package main

import (
	"io"
	"testing"
)

func TestAPatternPassesOnlyIfItsSubtestsRun(t *testing.T) {
	echo := words(`printf %s\n {"Action":"pass","Package":"p","Test":"TestA/x"} {"Action":"pass","Package":"p","Test":"TestA"}`)
	parts := []part{partOf("a", step{command: echo, tiers: words("a")})}
	t.Chdir(t.TempDir())
	for pattern, passes := range map[string]bool{
		"TestA/(x|(y|z))": true, "TestA|TestB": true, "TestA/x/typo": false, "TestA/x|TestB": false, "TestA/(x|y)|Test(B|C)": false,
	} {
		r := runner{out: io.Discard, tests: []test{{dir: "p", name: "TestA", tiers: words("a")}}}
		err := r.keepOnly(pattern, parts)
		if err == nil {
			err = r.run(t.Context(), parts)
		}
		if (err == nil) != passes {
			t.Errorf("%s: got %v, want a pass = %t", pattern, err, passes)
		}
	}
}

func TestASubtestThatAHelperLeavesToNoPartFails(t *testing.T) {
	r := enter(t, module(t, map[string]string{
		"Lost": `tier.Soak(t, "a"); t.Run("x", helper) }; func helper(t *testing.T) { tier.Soak(t, "b")`,
	}))
	out, _ := runParts(t, r, marked("a"))
	want(t, out, "TestLost/x belongs to no target", "1 failed")
}

func TestNoRunTakesAPassFromTheCache(t *testing.T) {
	t.Chdir(t.TempDir())
	r := &runner{tests: []test{{dir: "p", name: "TestA", tiers: words("unit")}}}
	out, _ := runParts(t, r, partOf("a", step{command: words("echo"), tiers: words("unit")}))
	want(t, out, "go test .* -count=1")
}
