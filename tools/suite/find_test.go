package main

import (
	"fmt"
	"testing"
	"testing/fstest"
)

func TestASubtestNeedsAPartThatSelectsItsTest(t *testing.T) {
	tests, err := findTests(fstest.MapFS{"p/p_test.go": {Data: []byte(`package p
		func TestA(t *T) { tier.Soak(t, "a"); t.Run("", func(t *T) { tier.Soak(t, "b") }) }
		func TestB(t *T) { tier.Soak(t, "b") }`)}})
	must(t, err)
	want(t, fmt.Sprint(checkTargets(tests, []part{marked("a"), marked("b")})), "a case of TestA belongs to no target")
}

func TestACaseOfAHelperNeedsOneTestThatNamesItsPart(t *testing.T) {
	for call, runs := range map[string]bool{"": false, "size()": true} {
		tests, err := findTests(fstest.MapFS{"p/p_test.go": {Data: []byte(`package p
			func size() { if tier.In("b") {} }
			var story = func() { size() }
			func TestA(t *T) { tier.Soak(t, "a"); story() }
			func TestB(t *T) { tier.Soak(t, "b"); ` + call + `}`)}})
		must(t, err)
		if err := checkTargets(tests, []part{marked("a"), marked("b")}); (err == nil) != runs {
			t.Errorf("TestB calls %q: got %v, want a pass = %t", call, err, runs)
		}
	}
}

func TestAMethodOfTheSameNameDoesNotRunACase(t *testing.T) {
	tests, err := findTests(fstest.MapFS{"p/p_test.go": {Data: []byte(`package p
		func (A) run() { if tier.In("b") {} }
		func (B) run() {}
		func TestA(t *T) { tier.Soak(t, "a"); A{}.run() }
		func TestB(t *T) { tier.Soak(t, "b"); B{}.run() }`)}})
	must(t, err)
	want(t, fmt.Sprint(checkTargets(tests, []part{marked("a"), marked("b")})), "a case of TestA belongs to no target")
}

func TestOnlyAFileOfTestsMayNameATier(t *testing.T) {
	_, err := findTests(fstest.MapFS{"p/helper.go": {Data: []byte(`package p
		import "github.com/asctl/as/test/tier"
		func Size() { if tier.In("renamed") {} }`)}})
	want(t, fmt.Sprint(err), `p/helper.go names the tier "renamed"`)
}

func TestExamplesWithOutputAreFoundAndHiddenFilesAreNot(t *testing.T) {
	file := &fstest.MapFile{Data: []byte("package p\nfunc ExampleA() {\n// Output: 1\n}\nfunc ExampleB() {}")}
	tests, err := findTests(fstest.MapFS{"p/p_test.go": file, "p/.#p_test.go": file, ".worktrees/p/p_test.go": file})
	must(t, err)
	if len(tests) != 1 || tests[0].name != "ExampleA" {
		t.Errorf("found %v, want only ExampleA", tests)
	}
}
