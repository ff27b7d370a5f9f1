package main

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
)

// module returns a tree with a package for each body of a test.
func module(t *testing.T, bodies map[string]string) fstest.MapFS {
	files := fstest.MapFS{
		"go.mod":     {Data: []byte("module github.com/asctl/as\ngo 1.26\n")},
		".gitignore": {Data: []byte("var\n")},
	}
	for _, name := range []string{"test/tier/tier.go", "test/tier/programs.go", installer} {
		text, err := os.ReadFile("../../" + name)
		must(t, err)
		files[name] = &fstest.MapFile{Data: text, Mode: 0o755}
	}
	for name, body := range bodies {
		source := "package p\nimport \"testing\"\nimport \"github.com/asctl/as/test/tier\"\nvar _ = tier.In\n" +
			"func Test" + name + "(t *testing.T) {" + body + "}\n"
		files[strings.ToLower(name)+"/p_test.go"] = &fstest.MapFile{Data: []byte(source)}
	}
	return files
}

func enter(t *testing.T, files fstest.MapFS) *runner {
	tests, err := findTests(files)
	must(t, err)
	t.Chdir(t.TempDir())
	must(t, os.CopyFS(".", files))
	return &runner{tests: tests}
}

func runParts(t *testing.T, r *runner, parts ...part) (string, error) {
	out, err := os.Create(filepath.Join(t.TempDir(), "out"))
	must(t, err)
	defer out.Close()
	r.out = out
	result := r.run(t.Context(), parts)
	text, err := os.ReadFile(out.Name())
	must(t, err)
	return string(text), result
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func want(t *testing.T, text string, patterns ...string) {
	t.Helper()
	for _, pattern := range patterns {
		if !regexp.MustCompile(pattern).MatchString(text) {
			t.Errorf("%q is not in:\n%s", pattern, text)
		}
	}
}

func TestAFailedRunEndsWithTheNamesOfItsTests(t *testing.T) {
	r := enter(t, module(t, map[string]string{
		"Broken":  `undefined()`,
		"Crashes": `go func() { panic("boom") }(); select {}`,
		"Fails":   `t.Run("case", func(t *testing.T) { t.Error("the reason") })`,
		"Hangs":   `select {}`,
	}))
	out, err := runParts(t, r, part{name: "p", steps: []step{{tiers: words("unit"), flags: words("-timeout 5s")}}})
	if err == nil {
		t.Error("the run passes")
	}
	before, end, _ := strings.Cut(out, "Failed in p")
	want(t, before, "panic: boom", "the reason", "undefined: undefined", "test timed out")
	want(t, end, "broken does not compile", "crashes TestCrashes", "fails TestFails/case", "hangs TestHangs did not finish")
}

func TestOnlyCIAndSoakFailOnASkipThatIsNotListed(t *testing.T) {
	r := enter(t, module(t, map[string]string{
		"Absent": `tier.Real(t, "more") }; func TestMain(*testing.M) {`,
		"Bench": `tier.Real(t, "more")
			t.Run("listed", func(t *testing.T) { t.Skip("simulates two hours") })
			t.Run("lacks", func(t *testing.T) { t.Skip("nginx is not installed") })
			t.Run("later", func(t *testing.T) { tier.Soak(t, "more") })
			}; func TestUnit(t *testing.T) { t.Fail()`,
	}))
	real := part{name: "p", steps: []step{{tiers: words("real")}}}
	out, err := runParts(t, r, real)
	must(t, err)
	want(t, out, "1 × bench: nginx is not installed", "1 passed, 0 failed, 3 skipped")

	out, _ = runParts(t, r, marked("more"))
	want(t, out, "2 passed, 2 failed, 1 skipped")

	r.isCI = true
	out, _ = runParts(t, r, real)
	want(t, out, "TestBench/lacks was skipped.*nginx is not installed", "TestAbsent was skipped", "1 passed, 2 failed, 1 skipped")
}

func TestATestWithoutATargetIsNamed(t *testing.T) {
	parts := []part{marked("known"), {steps: []step{{tiers: words("unit real"), except: words("excepted")}}}}
	for name, body := range map[string]string{
		"Misspelled": `tier.Soak(t, "knwon")`,
		"Second":     `tier.Real(t, "knwon")`,
		"Late":       `t.Parallel(); tier.Real(t)`,
		"Excepted":   ``,
		"Subtest":    `t.Run("", func(t *testing.T) { tier.Soak(t, "known") })`,
		"Case":       `if tier.In("knwon") { t.Fail() }`,
		"Module":     `tier.Real(t)`,
	} {
		files := module(t, map[string]string{name: body, "Good": `tier.Real(t, "known")`})
		files["module/go.mod"] = &fstest.MapFile{}
		tests, err := findTests(files)
		must(t, err)
		if err := checkTargets(tests, parts); err == nil {
			t.Errorf("%s is accepted", name)
		} else {
			want(t, err.Error(), "^"+strings.ToLower(name)+": .* belongs to no target")
		}
	}
}

func TestAProgramThatThePartDoesNotNameFailsItAlthoughItIsInstalled(t *testing.T) {
	r := enter(t, module(t, map[string]string{
		"ByName":    `tier.Soak(t, "p"); tier.NeedNamed(t, "sh")`,
		"ByPackage": `tier.Soak(t, "p"); tier.NeedNamed(t, "git-shell", "git")`,
	}))
	out, _ := runParts(t, r, marked("p", "git"))
	want(t, out, "needs sh, which its part does not name", "1 passed, 1 failed")
	out, _ = runParts(t, r, marked("p"))
	want(t, out, "0 passed, 2 failed")
}

func TestRunsInARowHaveEachTestOnceAndANewTestMovesNoOther(t *testing.T) {
	turns := func(names string) (ran string) {
		var tests []test
		for _, name := range words(names) {
			tests = append(tests, test{name: name})
		}
		for _, seed := range words("7 8 9") {
			for _, chosen := range (&runner{turn: seed}).inTurn(tests, 3) {
				ran += chosen.name
			}
			ran += " "
		}
		return ran
	}
	before := turns("a b c d e f g h i j")
	want(t, strings.Join(slices.Sorted(strings.SplitSeq(before, "")), ""), "^   abcdefghij$")
	want(t, strings.Replace(turns("X a b c d e f g h i j"), "X", "", 1), "^"+before+"$")
}

func TestEachPartHasItsOwnName(t *testing.T) {
	seen := map[string]bool{}
	for _, p := range allParts() {
		if seen[p.name] {
			t.Errorf("two parts are named %s", p.name)
		}
		seen[p.name] = true
	}
}
