package main

import (
	"context"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"
)

const (
	commitAll = "git add . && git -c user.name=test -c user.email=test@example.com -c commit.gpgsign=false commit --allow-empty -m test"
	release   = "echo released=$(git rev-parse HEAD) >" + releaseFile + " && " + commitAll
)

// project is a repository whose parts a, b, c and d watch a folder with their name. Each runs the script var/NAME.
type project struct {
	*testing.T
	parts []part
}

func newProject(t *testing.T) *project {
	isolateGit(t)
	enter(t, module(t, nil))
	p := &project{T: t}
	for _, name := range words("a b c d") {
		p.parts = append(p.parts, partOf(name, step{command: words("sh var/" + name)}).watching(name))
		p.sh("mkdir -p var " + name + "; touch var/" + name + "; echo " + name + " '~1' 1 new >>" + tableFile)
	}
	p.sh("git init && " + commitAll + " && " + release)
	return p
}

// isolateGit hides the developer's settings and repository. Git names that in the environment of hooks and of "rebase --exec".
func isolateGit(t *testing.T) {
	for _, entry := range os.Environ() {
		if name, _, _ := strings.Cut(entry, "="); strings.HasPrefix(name, "GIT_") {
			t.Setenv(name, "") // restores it at the end
			must(t, os.Unsetenv(name))
		}
	}
	t.Setenv("GIT_CONFIG_GLOBAL", os.DevNull)
}

func (p *project) sh(script string) {
	p.Helper()
	if out, err := exec.Command("sh", "-ec", script).CombinedOutput(); err != nil {
		p.Fatalf("%s: %v: %s", script, err, out)
	}
}

// soak checks which parts a run starts, and returns its output.
func (p *project) soak(r soakRun, wantStarted string) (string, error) {
	p.Helper()
	var out strings.Builder
	r.out = &out
	r.parts = p.parts
	err := r.run(p.Context())
	started := ""
	for _, match := range regexp.MustCompile(`=== (\w): tests\n`).FindAllStringSubmatch(out.String(), -1) {
		started += match[1]
	}
	if started != wantStarted {
		p.Errorf("started %q, want %q: %v\n%s", started, wantStarted, err, out.String())
	}
	return out.String(), err
}

func (p *project) wantStatus(isGreen bool, patterns ...string) {
	p.Helper()
	standings, err := standingsOf(p.parts, nil)
	must(p.T, err)
	var out strings.Builder
	if err := printStatus(&out, standings); (err == nil) != isGreen {
		p.Errorf("want green = %t: %v\n%s", isGreen, err, out.String())
	}
	want(p.T, out.String(), patterns...)
}

func TestSoakIsGreenFromItsLastPartUntilAFailureOrARelease(t *testing.T) {
	p := newProject(t)
	p.wantStatus(false, "takes 4 minutes, of which 4 are estimates")
	p.sh("echo false >var/b")
	if _, err := p.soak(soakRun{}, "abcd"); err == nil {
		t.Error("the run passes")
	}
	p.wantStatus(false, `b +~1 +failed`)
	p.sh("echo true >var/b; touch a/code; " + commitAll)
	p.soak(soakRun{}, "b")
	p.wantStatus(true, `a .*changed since`)
	p.soak(soakRun{}, "")

	p.sh("echo false >var/c")
	p.soak(soakRun{names: words("c")}, "c")
	p.wantStatus(false)
	p.sh("echo true >var/c")
	p.soak(soakRun{}, "c")
	p.sh(release)
	p.wantStatus(false, "before the last release")
}

func TestABudgetRunsWhatFailedThenWhatChangedThenTheOldest(t *testing.T) {
	p := newProject(t)
	p.sh("echo false >var/d")
	for _, name := range words("b a c d") {
		p.soak(soakRun{names: words(name)}, name)
		p.sh(commitAll)
	}
	p.sh("touch c/code a/DESIGN.md README.md; " + commitAll)
	out, _ := p.soak(soakRun{minutes: 30}, "dcba")
	want(t, out, "Left for the next run, about 1 minutes: d\n")
}

func TestAPartThatFollowsEachChangeComesBeforeNewOnes(t *testing.T) {
	p := newProject(t)
	p.parts[0].followsEachChange = true
	p.soak(soakRun{names: words("a b")}, "ab")
	p.sh("touch a/code b/code; " + commitAll)
	p.soak(soakRun{minutes: 30}, "acdb")
}

func TestABudgetStartsNoPartThatWouldEndAfterIt(t *testing.T) {
	p := newProject(t)
	p.sh("echo sleep 1 >var/b")
	must(t, writeRow("a", row{minutes: 31, outcome: neverRun}))
	must(t, writeRow("c", row{minutes: 29.99, outcome: neverRun}))
	out, err := p.soak(soakRun{minutes: 30}, "bd")
	must(t, err)
	want(t, out, "about 61 minutes: a c\n", "more than 30 minutes: a\n")
}

func TestSoakTakesNoPassFromGosCache(t *testing.T) {
	p := newProject(t)
	p.parts[0].steps[0].tiers = words("unit")
	p.sh(`echo 'echo "$@"' >var/a`)
	tests := []test{{dir: "a", name: "TestA", tiers: words("unit")}}
	out, _ := p.soak(soakRun{runner: runner{tests: tests}}, "abcd")
	want(t, out, "go test .* -count=1")
}

func TestSoakRunsWhereGitHidesUntrackedFiles(t *testing.T) {
	p := newProject(t)
	p.sh("git config status.showUntrackedFiles no")
	p.soak(soakRun{}, "abcd")
	p.wantStatus(true)
}

func TestAFailureIsRepeatedWithItsSeedAndAllTurns(t *testing.T) {
	p := newProject(t)
	p.sh(`echo 'echo seed $SOAK_SEED/$SOAK_TURN; [ $SOAK_SEED != 2 ]' >var/a`)
	for _, seed := range words("1/1 2/2 2/") {
		out, _ := p.soak(soakRun{names: words("a")}, "a")
		want(t, out, "seed "+seed+"\n")
	}
}

func TestOnlyAWholeRunOnACommitIsRecorded(t *testing.T) {
	for _, c := range []struct{ script, variable, reason string }{
		{script: "touch forgotten", reason: "such as forgotten"},
		{script: "git update-index --assume-unchanged go.mod; echo >>go.mod", reason: "hides go.mod"},
		{variable: "SUITE_START=1", reason: "newer than the start"},
		{variable: "PLATFORMS=linux/amd64", reason: "PLATFORMS"},
		{variable: "SOAK_TIME=1m", reason: "SOAK_TIME"},
		{variable: "AS_ENGINE=podman", reason: "AS_ENGINE"},
		{variable: "PROXMOX_URL=https://127.0.0.1:1", reason: "PROXMOX_URL"},
		{variable: "GOEXPERIMENT=nogreenteagc", reason: "GOEXPERIMENT"},
		{variable: "RAPID_CHECKS=1", reason: "RAPID_CHECKS"},
		{variable: "GOFLAGS=-trimpath -short", reason: "GOFLAGS"},
	} {
		t.Run(c.reason, func(t *testing.T) {
			p := newProject(t)
			p.sh(c.script)
			out, _ := p.soak(soakRun{names: words("a"), environ: []string{"RAPID_SEED=1", c.variable}}, "a")
			want(t, out, "recorded: .*"+c.reason)
			p.wantStatus(false, `a +~1 +new`)
		})
	}
}

func TestARunStopsWithoutAPassOnceTheTreeHasChanged(t *testing.T) {
	for _, script := range []string{
		"touch new", "touch new; " + commitAll, "rm go.mod", "chmod +x go.mod", "echo >>go.mod; git checkout .",
		"touch test/new; rm test/new", "mv go.mod var; mv var/go.mod .", "cp -p go.mod var; echo >go.mod; cp -p var/go.mod .",
		"echo bin/ >>.git/info/exclude; mkdir test/bin; touch test/new; rm test/new",
	} {
		t.Run("", func(t *testing.T) {
			p := newProject(t)
			p.soak(soakRun{}, "abcd")
			p.sh("echo '" + script + "' >var/a; " + commitAll)
			_, err := p.soak(soakRun{names: words("a b")}, "a")
			want(t, fmt.Sprint(err), "has changed meanwhile")
			p.wantStatus(false, `a .*unfinished`)
		})
	}
}

func TestAFileIsSeenInAFolderThatWasEmpty(t *testing.T) {
	p := newProject(t)
	p.sh("mkdir empty; echo 'touch empty/new; rm empty/new' >var/a")
	p.soak(soakRun{}, "a")
	p.wantStatus(false)
}

func TestAPartMayAddWhatGitIgnores(t *testing.T) {
	p := newProject(t)
	p.sh("echo bin/ >>.gitignore; echo 'mkdir tools/bin; touch tools/bin/program; mkdir test/bin; rmdir test/bin' >var/a; " + commitAll)
	p.soak(soakRun{}, "abcd")
	p.wantStatus(true)
}

func TestAFailureThatIsMergedDuringARunStays(t *testing.T) {
	for _, name := range words("a b") {
		t.Run(name, func(t *testing.T) {
			p := newProject(t)
			p.sh(`echo 'sed -i.new "s/^` + name + ` .*/` + name + ` 1 4 failed $(git rev-parse HEAD)/" ` + tableFile + `' >var/a`)
			p.soak(soakRun{}, "a")
			p.wantStatus(false, name+` .*failed`)
		})
	}
}

func TestAFailureOutlastsAPassOnACommitWithoutItsCause(t *testing.T) {
	commitCode := strings.Replace(commitAll, "git add .", "touch fix; git add fix", 1) + " --date=2000-01-01T00:00:00"
	for _, c := range []struct{ name, script, result string }{
		{"earlier", "git reset --keep HEAD~", "failed"},
		{"another branch", "git checkout -b other HEAD~; " + commitCode, "failed"},
		{"rewritten, then another branch", commitCode + " --amend; git checkout -b other HEAD~; " + commitCode, "failed"},
		{"committed", "git checkout -b other HEAD~; " + commitAll, "passed"},
		{"amended", "git rm bug; " + commitCode + " --amend", "passed"},
	} {
		t.Run(c.name, func(t *testing.T) {
			p := newProject(t)
			p.sh("echo 'test ! -e bug' >var/a; touch bug; " + commitAll)
			p.soak(soakRun{names: words("a")}, "a")
			p.sh(c.script)
			_, err := p.soak(soakRun{names: words("a")}, "a")
			must(t, err)
			p.wantStatus(false, `\na .*`+c.result)
		})
	}
}

func TestAFailureKeepsItsSeedWhereTheFixIsMissing(t *testing.T) {
	for name, script := range map[string]string{"uncommitted": "git checkout -", "committed": "git checkout -; " + commitAll} {
		t.Run(name, func(t *testing.T) {
			p := newProject(t)
			p.sh("echo 'test -e fix || test $SOAK_SEED != 1' >var/a")
			p.soak(soakRun{}, "abcd")
			p.sh(commitAll + "; git checkout -b mended; touch fix; " + commitAll)
			p.soak(soakRun{}, "a")
			p.wantStatus(true)
			p.sh(script)
			p.soak(soakRun{}, "a")
			p.wantStatus(false, `\na .*failed`)
			p.sh("touch fix; " + commitAll)
			p.soak(soakRun{}, "a")
			p.wantStatus(true)
		})
	}
}

func TestAFailureOutlastsTheNameOfItsPart(t *testing.T) {
	p := newProject(t)
	p.sh("echo false >var/a")
	p.soak(soakRun{names: words("a")}, "a")
	p.parts[0].name = "e"
	_, err := p.soak(soakRun{}, "")
	want(t, fmt.Sprint(err), "part a is failed, and gone")
}

func TestANamedPartThatDoesNotFitFailsTheRun(t *testing.T) {
	p := newProject(t)
	must(t, writeRow("b", row{minutes: 9, outcome: neverRun}))
	_, err := p.soak(soakRun{names: words("a b"), minutes: 2}, "a")
	want(t, fmt.Sprint(err), "b does not fit")
}

func TestAFailureThatLeavesAFileAndAPassBesideACommitOfTheTableAreRecorded(t *testing.T) {
	p := newProject(t)
	p.sh("echo '" + commitAll + "' >var/b; echo 'touch input; false' >var/c")
	p.soak(soakRun{}, "abc")
	p.wantStatus(false, `b .*passed`, `c .*failed`, `d .*new`)
}

func TestASecondRunAndATooSmallBudgetFail(t *testing.T) {
	p := newProject(t)
	_, err := p.soak(soakRun{minutes: 0.5}, "")
	want(t, fmt.Sprint(err), "no part fits")
	lock, err := lockTable()
	must(t, err)
	defer lock.Close()
	_, err = p.soak(soakRun{}, "")
	want(t, fmt.Sprint(err), "already runs")
}

func TestAnInterruptedPartIsNoLongerGreen(t *testing.T) {
	p := newProject(t)
	p.soak(soakRun{}, "abcd")
	p.sh("echo 'echo Ctrl-C; exec sleep 2' >var/a")
	ctx, cancel := context.WithCancel(t.Context())
	r := soakRun{runner: runner{out: interrupter(cancel)}, parts: p.parts, names: words("a b")}
	if err := r.run(ctx); err == nil {
		t.Error("the run passes")
	}
	p.wantStatus(false, `a .*unfinished`, `b .*passed`)
	p.sh(`echo 'echo turn [$SOAK_TURN]' >var/a`)
	out, _ := p.soak(soakRun{}, "a")
	want(t, out, `turn \[\]`)
}

func TestAFailureBeforeAnInterruptIsRecordedAndFailsABudgetWithoutIt(t *testing.T) {
	p := newProject(t)
	must(t, writeRow("a", row{minutes: 9, outcome: neverRun}))
	p.sh(`echo '{"Action":"fail","Package":"a","Test":"TestA"}' >var/event
		echo 'cat var/event; echo Ctrl-C; exec sleep 2' >var/a`)
	ctx, cancel := context.WithCancel(t.Context())
	r := soakRun{runner: runner{out: interrupter(cancel)}, parts: p.parts}
	want(t, fmt.Sprint(r.run(ctx)), "canceled")
	p.wantStatus(false, `a .*failed`)
	_, err := p.soak(soakRun{minutes: 5}, "bcd")
	want(t, fmt.Sprint(err), "a does not fit")
}

// interrupter is a terminal whose user interrupts the run when a step asks for it.
type interrupter func()

func (interrupt interrupter) Write(text []byte) (int, error) {
	if string(text) == "Ctrl-C\n" {
		interrupt()
	}
	return len(text), nil
}

func TestAPartThatHasFailedRunsTheTestsOfAllTurns(t *testing.T) {
	p := newProject(t)
	p.parts = []part{partOf("a", step{command: words("echo"), tiers: words("a")}).inHalves()}
	tests := []test{{dir: "a", name: "TestC", tiers: words("a")}, {dir: "a", name: "TestD", tiers: words("a")}}
	for _, pattern := range []string{`\(Test[CD]\)`, `\(TestC\|TestD\)`} { // it fails, since no test reports
		out, _ := p.soak(soakRun{runner: runner{tests: tests}}, "a")
		want(t, out, pattern)
	}
}

func TestAResultOfAnotherBranchDoesNotCount(t *testing.T) {
	p := newProject(t)
	p.soak(soakRun{}, "abcd")
	p.sh(commitAll + " --amend")
	p.wantStatus(false, "this branch does not have")
}

func TestAPassFromBeforeTheReleaseDoesNotCountWhenItIsMerged(t *testing.T) {
	p := newProject(t)
	p.sh("git checkout -b feature; touch feature; " + commitAll)
	p.soak(soakRun{}, "abcd")
	p.sh(commitAll + "; git checkout -; touch code; " + commitAll + "; " + release)
	p.sh("git -c user.name=test -c user.email=test@example.com merge --no-ff --no-commit feature; " + commitAll)
	p.wantStatus(false, "before the last release")
	p.soak(soakRun{}, "abcd")
	p.wantStatus(true)
}

func TestAReleaseOnAnotherBranchEndsEarlierPasses(t *testing.T) {
	p := newProject(t)
	p.sh("git branch stable; touch code; " + commitAll)
	p.soak(soakRun{}, "abcd")
	p.sh(commitAll + "; git checkout stable; touch fix; " + commitAll + "; git checkout -")
	p.sh("echo released=$(git rev-parse stable) >" + releaseFile)
	p.wantStatus(false, "before the last release")
	p.sh(commitAll)
	p.soak(soakRun{}, "abcd")
	p.wantStatus(true)
}

func TestTheseTestsLeaveTheDevelopersRepositoryAlone(t *testing.T) {
	theirs := t.TempDir()
	t.Setenv("GIT_DIR", theirs)
	t.Setenv("GIT_INDEX_FILE", theirs+"/index")
	newProject(t)
	written, err := os.ReadDir(theirs)
	must(t, err)
	if len(written) > 0 {
		t.Errorf("git has written %v", written)
	}
}

func TestADamagedTableIsRefusedWithItsLine(t *testing.T) {
	p := newProject(t)
	for _, line := range []string{"<<<<<<< HEAD", "a 1 1 new", "b 1 1 passed", "b -1 1 new", "b NaN 1 new", "b 1,5 1 new"} {
		must(t, os.WriteFile(tableFile, []byte("\ufeffa 1 1 new\r\n"+line), 0o644))
		if _, err := p.soak(soakRun{}, ""); err == nil || !strings.HasPrefix(err.Error(), tableFile+":2: ") {
			t.Errorf("%s: %v", line, err)
		}
	}
}

func TestTheTableHasEachPartAndTheirPathsExist(t *testing.T) {
	t.Chdir("../..")
	rows, err := readTable()
	must(t, err)
	for _, p := range soakParts() {
		if _, exists := rows[p.name]; !exists {
			t.Errorf("%s lacks a row with an estimate, such as %q", tableFile, p.name+" ~5 1 new")
		}
		delete(rows, p.name)
		for _, path := range p.paths {
			if _, err := os.Stat(path); err != nil {
				t.Errorf("%s watches a path that is gone: %v", p.name, err)
			}
		}
	}
	if len(rows) > 0 {
		t.Errorf("%s has rows of parts that are gone; rename a row with its part: %v", tableFile, slices.Sorted(maps.Keys(rows)))
	}
}
