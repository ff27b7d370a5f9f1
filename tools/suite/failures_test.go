package main

import (
	"fmt"
	"testing"
)

const failOnSecondSeed = "echo 'test ! -e bug || test $SOAK_SEED != 2' >var/a"

func TestAFailureOutlastsAConflictThatTakesTheOtherSide(t *testing.T) {
	p := newProject(t)
	p.soak(soakRun{}, "abcd")
	p.sh(failOnSecondSeed + "; " + commitAll + "; git branch other; touch bug; " + commitAll)
	p.soak(soakRun{names: words("a")}, "a")
	p.sh(commitAll + "; git checkout other")
	p.soak(soakRun{names: words("a")}, "a")
	p.wantStatus(true)
	p.sh(commitAll + "; git -c user.name=test -c user.email=test@example.com merge -X ours --no-commit -; " + commitAll)
	p.sh("rm -f .git/soak-results") // as in another clone
	p.wantStatus(false, `\na .*failed`)
	p.sh("rm bug; " + commitAll)
	p.soak(soakRun{}, "a")
	p.wantStatus(true)
}

func TestAFailureThatWasNeverCommittedCountsInItsClone(t *testing.T) {
	p := newProject(t)
	p.soak(soakRun{}, "abcd")
	p.sh(failOnSecondSeed + "; touch bug; " + commitAll)
	p.soak(soakRun{names: words("a")}, "a")
	p.sh("git checkout .")
	p.wantStatus(false, `\na .*failed`)
	p.sh("touch forgotten; " + commitAll + " --amend")
	p.soak(soakRun{}, "a")
	p.sh("git checkout .")
	p.wantStatus(false, `\na .*failed`)
	p.sh("git checkout -b mended; rm bug; " + commitAll)
	p.soak(soakRun{}, "a")
	p.wantStatus(true)
	p.sh("git checkout -")
	p.soak(soakRun{}, "a")
	p.wantStatus(false, `\na .*failed`)
}

func TestEachSeedThatHasFailedRunsAgain(t *testing.T) {
	p := newProject(t)
	p.soak(soakRun{}, "abcd")
	p.sh(failOnSecondSeed + "; touch bug; " + commitAll)
	p.soak(soakRun{names: words("a")}, "a")
	p.sh("sed -i -E 's/ 2 +failed/ 7 failed/' " + tableFile + "; " + commitAll)
	_, err := p.soak(soakRun{}, "a")
	want(t, fmt.Sprint(err), "still failing: a")
	p.sh("rm bug; " + commitAll)
	p.soak(soakRun{}, "a")
	p.wantStatus(true)
}

func TestADiscardedFailureFollowsItsChange(t *testing.T) {
	const git = "git -c user.name=test -c user.email=test@example.com "
	for name, script := range map[string]string{
		"rebased onto a pass": git + "rebase upstream; git checkout -b next",
		"squashed":            "git checkout upstream; " + git + "merge --squash -; " + commitAll + " --date=2001-01-01T00:00:00",
		"under an older pass": "git checkout upstream -- " + tableFile + "; " + git + "commit --amend -m test; " + git + "merge upstream",
	} {
		t.Run(name, func(t *testing.T) {
			p := newProject(t)
			p.soak(soakRun{}, "abcd")
			p.sh(failOnSecondSeed + "; " + commitAll + "; git checkout -b upstream")
			p.soak(soakRun{names: words("a")}, "a")
			p.sh(commitAll + "; git checkout -; touch bug; " + commitAll + " --date=2000-01-01T00:00:00")
			p.soak(soakRun{names: words("a")}, "a")
			p.sh("git checkout .; git checkout upstream")
			p.wantStatus(true)
			p.sh("git checkout -; " + script)
			p.wantStatus(false, `\na .*failed`)
			p.sh("rm bug; " + commitAll)
			p.soak(soakRun{}, "a")
			p.wantStatus(true)
		})
	}
}

func TestADiscardedFailureFollowsItsPartToANewName(t *testing.T) {
	p := newProject(t)
	p.soak(soakRun{}, "abcd")
	p.sh(failOnSecondSeed + "; touch bug; " + commitAll)
	p.soak(soakRun{names: words("a")}, "a")
	p.parts[0].name = "z"
	p.sh("git checkout .; rm bug; sed -i 's/^a /z /' " + tableFile + "; " + commitAll)
	_, err := p.soak(soakRun{}, "")
	want(t, fmt.Sprint(err), `gone: give its seed and result, "2 failed \w+"`)
	p.sh(`sed -i "s/^z .*/z 1 2 failed $(git rev-parse --short=8 HEAD~)/" ` + tableFile)
	p.soak(soakRun{}, "z")
	p.wantStatus(true)
}

func TestADiscardedFailureOutlastsTheTidyingOfItsBranch(t *testing.T) {
	const git = "git -c user.name=test -c user.email=test@example.com -c sequence.editor=true "
	for name, script := range map[string]string{
		"autosquash":       git + "rebase -i --autosquash upstream",
		"split":            "git reset HEAD~3; git add bug; " + git + "commit -m first; " + commitAll,
		"split and edited": "git reset HEAD~3; git add bug; " + git + "commit -m first; echo 23 >>list; " + commitAll,
	} {
		t.Run(name, func(t *testing.T) {
			p := newProject(t)
			p.soak(soakRun{}, "abcd")
			p.sh(failOnSecondSeed + "; seq 20 >list; " + commitAll)
			p.sh("git checkout -b upstream; sed -i 1d list; " + commitAll + "; touch later; " + commitAll)
			p.soak(soakRun{names: words("a")}, "a")
			p.sh(commitAll + "; git checkout -")
			p.sh("echo 21 >>list; " + git + "commit -am list; touch bug; " + commitAll + " --date=2000-01-01T00:00:00")
			p.sh("echo 22 >>list; " + git + "commit -a --fixup=HEAD~ --date=2001-01-01T00:00:00")
			p.soak(soakRun{names: words("a")}, "a")
			p.sh("git checkout .; " + script)
			p.wantStatus(false, `\na .*failed`)
			p.sh("rm bug; " + commitAll)
			p.soak(soakRun{}, "a")
			p.wantStatus(true)
		})
	}
}
