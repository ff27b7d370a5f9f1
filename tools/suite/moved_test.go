package main

import (
	"fmt"
	"os"
	"testing"
)

func TestAFailedTestCannotLeaveItsPartUnnoticed(t *testing.T) {
	p := newProject(t)
	p.parts[0].steps[0].tiers = words("a")
	p.parts[1].steps[0].tiers = words("b")
	p.sh(`echo package p >a/p_test.go
		printf 'func Test%s() { tier.Soak(t, "%s") }\n' A a B b Bad a >>a/p_test.go
		printf '{"Action":"pass","Package":"a","Test":"Test%s"}\n' A B >var/passes
		grep -v 'Test.(' a/p_test.go >b/p_test.go # a namesake, which passes and stays
		echo '{"Action":"pass","Package":"b","Test":"TestBad"}' >>var/passes
		echo cat var/passes | tee var/a var/b; ` + commitAll)
	tests, err := findTests(os.DirFS("."))
	must(t, err)
	p.soak(soakRun{runner: runner{tests: tests}}, "abcd")
	standings, err := standingsOf(p.parts, tests)
	must(t, err)
	want(t, standings[0].resultText(), `failed \w+ a:TestBad$`)

	p.sh(`sed -i '/Bad/s/"a"/"b"/' a/p_test.go; ` + commitAll)
	tests, err = findTests(os.DirFS("."))
	must(t, err)
	_, err = p.soak(soakRun{runner: runner{tests: tests}}, "")
	want(t, fmt.Sprint(err), "TestBad has failed in part a, which no longer has it")

	p.sh("sed -i '/^a /d' " + tableFile)
	_, err = standingsOf(p.parts[1:], tests)
	want(t, fmt.Sprint(err), "part a is failed, and gone")
}

func TestARowThatChangesDuringARunKeepsTheFailedTestsOfBothSides(t *testing.T) {
	newProject(t)
	for _, ours := range []outcome{failed, unfinished} {
		must(t, writeRow("a", row{outcome: failed, commit: "1234567", failedTests: "a:TestTheirs"}))
		err := replaceRow("a", row{}, row{outcome: ours, commit: "1234567", failedTests: "a:TestOurs"})
		want(t, fmt.Sprint(err), "has changed meanwhile")
		rows, err := readTable()
		must(t, err)
		want(t, rows["a"].resultText(), "failed 1234567 a:TestOurs a:TestTheirs")
	}
}

func TestAPatternHidesNoTestFromTheTable(t *testing.T) {
	p := newProject(t)
	p.parts[0].steps[0].tiers = words("a")
	p.parts[1].steps[0].tiers = words("b")
	p.sh(`echo 'echo {\"Action\":\"pass\",\"Package\":\"a\",\"Test\":\"TestMended\"}' >var/a`)
	must(t, writeRow("a", row{outcome: failed, commit: "1234567", failedTests: "a:TestBad a:TestMended"}))
	r := runner{tests: []test{
		{dir: "a", name: "TestBad", tiers: words("a")},
		{dir: "a", name: "TestMended", tiers: words("a b")},
	}}
	must(t, r.keepOnly("Mended", p.parts))
	_, err := p.soak(soakRun{runner: r, names: words("a")}, "a")
	must(t, err)

	_, err = p.soak(soakRun{runner: r, minutes: 1}, "a")
	want(t, fmt.Sprint(err), "b does not fit")
}
