package main

import (
	"os"
	"testing"
)

func TestAFailureFollowsATestIntoAnotherPart(t *testing.T) {
	p := newProject(t)
	p.parts[0].steps[0].tiers = words("a")
	p.parts[1].steps[0].tiers = words("b")
	soak := func(wantStarted string) {
		t.Helper()
		tests, err := findTests(os.DirFS("."))
		must(t, err)
		p.soak(soakRun{runner: runner{tests: tests}}, wantStarted)
	}
	p.sh(`echo package p >a/p_test.go
		printf 'func Test%s() { tier.Soak(t, "%s") }\n' A a B b Bad a >>a/p_test.go
		printf '{"Action":"pass","Package":"a","Test":"Test%s"}\n' A B >var/passes
		echo cat var/passes | tee var/a var/b; ` + commitAll)
	soak("abcd")
	p.wantStatus(false, `a .*failed`, `b .*passed`)
	p.sh(`sed -i '/Bad/s/"a"/"b"/' a/p_test.go; ` + commitAll)
	soak("ab")
	p.wantStatus(false, `a .*passed`, `b .*failed`)
}
