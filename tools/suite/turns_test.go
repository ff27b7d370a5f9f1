package main

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
)

// newHalves returns a project with one part, which prints its command line. TestC has the even turns, and TestD the odd ones.
func newHalves(t *testing.T) *project {
	p := newProject(t)
	p.parts = []part{partOf("a", step{command: words("sh var/a"), tiers: words("a")}).inHalves()}
	p.sh(`printf '{"Action":"pass","Package":"a","Test":"Test%s"}\n' A C D E >var/passes
		echo 'echo seed $SOAK_SEED/$SOAK_TURN "$@"; cat var/passes' >var/a`)
	p.addTest("C")
	p.addTest("D")
	p.sh(release)
	return p
}

func (p *project) addTest(name string) {
	p.sh(fmt.Sprintf(`printf 'package p\nfunc Test%s() {\n\ttier.Soak(t, "a")\n}\n' >a/%[1]s_test.go; %s`, name, commitAll))
}

func (p *project) runOfA() soakRun {
	tests, err := findTests(os.DirFS("."))
	must(p.T, err)
	return soakRun{runner: runner{tests: tests}, names: words("a")}
}

func (p *project) wantOfA(pattern string) {
	p.Helper()
	out, err := p.soak(p.runOfA(), "a")
	must(p.T, err)
	want(p.T, out, pattern)
}

func TestANewOrEditedTestDoesNotWaitForItsTurn(t *testing.T) {
	p := newHalves(t)
	p.addTest("A")
	p.wantOfA(`\(TestA\|TestD\)`)
	p.addTest("E")
	p.wantOfA(`\(TestA\|TestC\|TestE\)`)
	p.sh(`sed -i 's/^}/\tcheck()\n}/' a/C_test.go; ` + commitAll)
	p.wantOfA(`\(TestC\|TestD\|TestE\)`)
	p.wantOfA(`\(TestA\|TestC\)`)
}

func TestAnEditCountsBelowUnindentedTextAndInATestWithALongName(t *testing.T) {
	p := newHalves(t)
	long := "Test" + strings.Repeat("Long", 25)
	source := "package p\n"
	for _, name := range []string{"TestBefore", "TestEdited", "TestBetween", long, "TestAfter"} {
		source += fmt.Sprintf("\nfunc %s() {\n\tapply(`\nservices:\n`)\n\tcheck%[1]s()\n}\n", name)
	}
	must(t, os.WriteFile("a/more_test.go", []byte(source), 0o644))
	p.sh(commitAll + "; sed -i 's/checkTestEdited/other/; /checkTestLong/d' a/more_test.go")
	h, err := readHistory()
	must(t, err)
	names, err := h.editedTests(p.parts[0], row{outcome: passed, commit: h.commits[0]})
	must(t, err)
	if !slices.Equal(names, []string{"TestEdited", long}) {
		t.Errorf("the edited tests are %q", names)
	}
}

func TestTheCasesOfATestThatTakesTurnsGetEachTurn(t *testing.T) {
	p := newHalves(t)
	for _, pattern := range []string{`1/0 .*\(TestD\)`, `2/1 .*\(TestC\)`, `3/1 .*\(TestD\)`, `4/2 .*\(TestC\)`} {
		p.wantOfA("seed " + pattern)
	}
}

func TestANamedTestGetsTheSeedOfItsPartAndAllTurns(t *testing.T) {
	p := newHalves(t)
	for given, expected := range map[string]string{"": "seed 1/ ", "7": "seed 7/ "} {
		r := p.runOfA()
		r.seed = given
		r.turn = given
		must(t, r.keepOnly("TestC", p.parts))
		out, _ := p.soak(r, "a")
		want(t, out, expected)
	}
}

func TestABudgetCountsTheTestsThatRunOutOfTurn(t *testing.T) {
	for _, script := range []string{
		`echo a 10 1 unfinished $(git rev-parse HEAD) >` + tableFile,
		`echo a 10 1 passed $(git rev-parse HEAD~3) >` + tableFile,
	} {
		t.Run("", func(t *testing.T) {
			p := newHalves(t)
			p.sh(script)
			r := p.runOfA()
			r.minutes = 15
			out, _ := p.soak(r, "")
			want(t, out, "more than 15 minutes: a")
			r.minutes = 25
			p.soak(r, "a")
		})
	}
}
