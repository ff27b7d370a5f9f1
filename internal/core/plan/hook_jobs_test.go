package plan_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/test/tier"
)

const withJobGroup = "unanswered; last 10s; deploy; twin empty unbalanced unlisted;"

func TestLaunchJobs(t *testing.T) {
	tier.Long(t)
	playAll(t, withJobGroup+"create empty", map[string]string{
		"come before traffic, in order": `hook up3 twin; hook up1 inside; hook up2; desired 1; 30s; ? pool 0;
			2m; ? hooks [up1:SCALE_OUT up2:SCALE_OUT up3:SCALE_OUT], serving [v1], machines 1`,
		"need no heartbeat": "last 30m; hook up inside; desired 1; 29m; ? pool 0; 3m; ? serving [v1], records 1",
		"fail the launch": `exit 3; hook up inside lenient; hook up2; desired 1; 1m; ? pool 0, SCALE_OUT FAILED, exit status 3;
			exit 0; 4m; ? serving [v1], failures [twin`,
		"end by hand":       "last 1h; hook up; desired 1; 30s; complete CONTINUE; 30s; ? jobs [CANCELLED], serving [v1], machines 1",
		"give the default":  "last 1h; hook up lenient; desired 1; 30s; kill; 30s; ? serving [v1], failures [job",
		"outlast the hook":  "hook up1; hook up2; desired 1; 12s; unhook up2; 1m; ? up2:SCALE_OUT",
		"after a restore":   "last 1m; hook up1 lenient; hook up2 lenient; desired 1; 30s; doubt; 3m; ? 1 hooks, serving [v1]",
		"reach a warm pool": "set large empty warm; 2m; hook up inside; desired 1; 2m; ? serving [v1], 2 hooks",
		"run once if warm":  "hook up inside; set large empty warm; 2m; ? 1 hooks; quota 1; desired 1; 1m; ? 1 hooks, serving [v1]",
	})
	playAll(t, withJobGroup+"create; 1m", map[string]string{
		"roll a deploy back": `hook up inside only9 next; deploy; 5m; ? ROLLED_BACK, hook up: job, exit status 127;
			crash; 12m; ? serving [v1]`,
		"spare older versions": "deploy; 3m; hook up inside only2; rollback; 3m; ? serving [v1], 0 hooks",
		"stay with their versions": `hook up inside only1; hook up inside only2 next; deploy; 3m; ? serving [v2];
			rollback; 3m; ? serving [v1], hooks [only2:DEPLOY only1:DEPLOY]`,
		"stay through many changes": "hook up inside only1;" + strings.Repeat("hook up inside only9 next; deploy; 2s;", 12) +
			"5m; ? ROLLED_BACK; crash; 12m; ? serving [v1], only1:",
		"leave a program its versions": "hook up plain; hook up inside next; crash; 1m; ? waits 1., pool 0, 0 hooks",
		"outlast a prune": `hook up inside only1; prune-hook up next; deploy; 3m; ? serving [v2], 0 hooks;
			hook up inside only2; rollback; 3m; ? serving [v1], hooks [only1:DEPLOY]`,
		"of a pruned hook": `hook up inside; prune-hook up next; deploy; 3m;
			rollback; 3m; ? 1 hooks; delete force; 2m; ? DELETED`,
		"end with a deletion": "hook up inside; hook up inside next; unhook up; crash; 3m; ? serving [v1], 0 hooks",
		"end after a prune":   "hook up inside; prune-hook up next; unhook up; crash; 3m; ? serving [v1], 0 hooks",
		"outlast a later rename": `hook up inside; deploy; 3m; prune-hook up; hook up2 inside;
			rollback; 3m; ? serving [v1], hooks [up:DEPLOY up:DEPLOY]`,
		"are kept up to a bound":     prunesOf(autoscaling.MaxHooks+1) + "! already keeps",
		"stop waiting for a version": "hook up inside next; crash; 1m; ? 0 hooks; hook up inside; crash; 3m; ? 1 hooks",
	})
}

func TestAnExclusiveGroupIsRepairedWithoutAnOptionalLaunchJob(t *testing.T) {
	tier.Long(t)
	const failsLater = "hook up1 inside optional; desired 1; 2m; ? serving [v1]; exit 3;"
	const opening = withJobGroup + "create empty exclusive;"
	playAll(t, opening+failsLater+"0s", map[string]string{
		"after a crash":        "crash; 3m; ? serving [v1], exit status 3",
		"with its later jobs":  "hook up2 inside optional; crash; 3m; ? serving [v1], up2:UNHEALTHY",
		"after a deploy":       "deploy; 8m; ? ROLLED_BACK, serving [v1]",
		"after a prune":        "hook up2 inside next; prune-hook up1 next; deploy; 8m; ? ROLLED_BACK, serving [v1]",
		"not with another job": "hook up2 inside; crash; 3m; ? pool 0",
	})
	playAll(t, withJobGroup+"0s", map[string]string{
		"not at its first start": "create empty exclusive; hook up1 inside optional; exit 3; desired 1; 3m; ? pool 0",
		"nor another group":      "create; 1m; hook up1 inside optional; exit 3; crash; 3m; ? pool 0",
	})
}

func TestARollbackHasTheLaunchJobsOfItsContent(t *testing.T) {
	tier.Long(t)
	const rollsBack = "; 1m; deploy; 3m; rollback; 3m; ? serving [v1]"
	playAll(t, withJobGroup+"create; 1m; hook up inside only9; deploy; 3m", map[string]string{
		"changed after a revert": "revert 1; hook up inside" + rollsBack + ", up:DEPLOY up:DEPLOY]",
		"changed with it":        "hook up inside next; revert 1" + rollsBack + ", up:DEPLOY up:DEPLOY]",
		"pruned after it":        "revert 1; prune-hook up" + rollsBack + ", 1 hooks",
	})
	playAll(t, withJobGroup+"create migrating; 2m; secret; hook up inside secret", map[string]string{
		"a version in between": `hook up inside only2 next; deploy; 4m; hook up inside only1 next; revert 1; 4m;
			rollback; 4m; ? hooks [only2:DEPLOY only1:DEPLOY only2:DEPLOY]`,
		"after a repeated preDeploy fails": `deploy; 4m; undo; exit 1; refresh; 3m; exit 0; prune-hook up;
			delete-secret; ! used by; rollback; 4m; ? serving [v1], 2 hooks`,
	})
}

func TestARollbackOfAPinHasTheLaunchJobOfItsVersion(t *testing.T) {
	tier.Long(t)
	const pins = "hook up inside only1 next; pin 1; 3m; ? serving [v1];"
	const rollsBack = "; rollback; 3m; ? serving [v2], only2:DEPLOY]"
	playAll(t, withJobGroup+"deploy; create; 1m; hook up inside only2", map[string]string{
		"changed with the pin": pins + "0s" + rollsBack,
		"changed after it":     "pin 1; 3m; hook up inside only1" + rollsBack,
		"changed twice":        pins + "hook up inside only9" + rollsBack,
		"pruned with it":       "prune-hook up next; pin 1; 3m" + rollsBack,
		"added with it":        "hook up2 inside only1 next; pin 1; 3m" + rollsBack,
		"at size 0":            "desired 0; 1m; hook up inside only1 next; pin 1; 1m; desired 1; 3m" + rollsBack,
		"the pin fails":        "hook up inside only9 next; pin 1; 5m; ? ROLLED_BACK; crash; 12m; ? serving [v2]",
		"the pin ends":         "hook up inside next; pin 1; 3m; unpin; 3m; ? serving [v2], hooks [up:DEPLOY up:DEPLOY]",
		"it ends with a job":   pins + "hook up inside next; unpin; 3m; ? serving [v2], up:DEPLOY]; rollback; 3m; ? only1:DEPLOY]",
		"it ends beside a warm pool": "set large warm; 2m; hook up inside next; pin 1; 5m; rollback; 5m; ? only2:; " +
			"unpin; 5m; ? serving [v2], up:OTHER]",
		"it ends without one": "prune-hook up next; pin 1; 3m; unpin; 3m; ? serving [v2], 0 hooks",
	})
}

func prunesOf(hooks int) string {
	var script strings.Builder
	for n := range hooks {
		fmt.Fprintf(&script, "hook up%d inside; prune-hook up%[1]d next;", n)
	}
	return script.String()
}

func TestAHundredLaunchJobsTakeTurns(t *testing.T) {
	tier.Long(t)
	playAll(t, withJobGroup+"last 40s; create empty huge", map[string]string{
		"ten at a time":     "hook up inside; desired 100; 30s; ? 10 hooks; 10m; ? 100 hooks, pool 100, records 100",
		"with little space": "quota 22; hook up twin; desired 20; 12m; ? 20 hooks, pool 20, records 20",
	})
}

func TestTerminatingJobs(t *testing.T) {
	tier.Long(t)
	playAll(t, withJobGroup+"create; 1m; hook a inside; hook b twin", map[string]string{
		"in a scale-in":      "desired 0; 2m; ? hooks [a:SCALE_IN b:SCALE_IN], machines 0",
		"in a deploy":        "deploy; 4m; ? hooks [a:DEPLOY b:DEPLOY], serving [v2]",
		"in a pause":         "hook c; remove; pause; 3m; ? hooks [a:OTHER b:OTHER c:OTHER]",
		"in a deletion":      "hook c; delete force; delete-twin; 3m; ? DELETED, [a:OTHER b:OTHER c:OTHER], twin exists",
		"not if skipped":     "last 1h; delete force; 30s; skip-hooks; 1m; ? DELETED, jobs [CANCELLED], 1 hooks",
		"after a crash":      "hook z plain; crash; 1m; ? hooks [b:UNHEALTHY], waits 0.",
		"after a late crash": "last 1m; desired 0; 30s; crash; 3m; ? hooks [a:SCALE_IN b:SCALE_IN], machines 0",
		"after a lost host":  "silence; lose; 3m; ? hooks [b:UNHEALTHY], waits 0.",
		"after a bad launch": "hook up inside only9 next; deploy; 5m; ? hooks [only9:DEPLOY a:UNHEALTHY, b:UNHEALTHY",
		"after a failure":    "exit 1; desired 0; 2m; ? 2 hooks, failures [job, machines 0",
		"after a deadline":   "hook z plain; last 3m; desired 0; 10m; ? 2 hooks, jobs [SUCCEEDED], failures [twin",
		"before a machine":   "desired 0; 2m; hang; desired 1; 3s; desired 0; ? waits 1.",
		"after a deaf job":   "deaf; last 1h; desired 0; 30s; kill; 30s; ? 1 hooks; 2m; ? 2 hooks",
		"for their causes":   "hook a inside DEPLOY; hook b twin SCALE_IN; desired 0; 2m; ? hooks [b:SCALE_IN]",
		"without capacity":   "quota 1; desired 0; 100s; ? waits 1.; 50s; ? machines 0, heartbeatTimeout, quota",
		"bar a ROLLBACK":     "last 1m; desired 0; 30s; complete ROLLBACK; ! has begun; 3m; ? jobs [SUCCEEDED], 2 hooks",
		"not before a veto":  "hook z plain; desired 0; 1m; answer ROLLBACK; 1m; ? serving [v1], 0 hooks, failures [twin",
		"after an ABANDON":   "last 1m; hook z plain; desired 0; 30s; answer ABANDON; 4m; ? jobs [SUCCEEDED], 2 hooks",
		"despite a program":  "last 1m; desired 0; 30s; answer CONTINUE; ! --instance",
		"cancelled by hand":  "last 1m; desired 0; 30s; complete CONTINUE; 3m; ? jobs [CANCELLED], failures [hook a",
	})
}

func TestAFailedInstanceIsKept(t *testing.T) {
	tier.Long(t)
	playAll(t, withJobGroup+"create; 1m; hook look plain UNHEALTHY", map[string]string{
		"one at a time": `sick; 30s; ? waits 1., pool 1, machines 2; sick; 1m; ? waits 1., records 3, machines 2;
			1m; ? machines 1; sick; 30s; ? waits 1.`,
		"only if it runs":        "crash; 30s; ? waits 0., machines 1",
		"only if it is sick":     "desired 0; 30s; ? machines 0",
		"and ends no other wait": "hook save plain unhurried; sick; 3m; ? waits 1., machines 2",
		"nor a deletion":         "sick; 15s; ? waits 1.; delete force; 45s; ? DELETED",
		"and delays no deploy":   "sick; 15s; deploy; 90s; ? waits 1., refresh SUCCESSFUL",
	})
}

func TestHookJobsThatCannotRunAreRefused(t *testing.T) {
	playAll(t, "0s", map[string]string{
		"missing group":     "deploy; create empty; hook a twin; ! group twin does not exist",
		"on a cloud":        "provider vms; deploy; create empty; hook a inside; ! only the type docker; hook a; ! jobGroup",
		"exclusive":         "deploy; create exclusive; hook a; ! exclusive; hook a inside",
		"becomes exclusive": "deploy; create; hook a; set exclusive; ! exclusive",
		"moves to a cloud":  "deploy; create empty; hook a inside; provider vms; configure; ! only the type docker",
		"in two places":     "deploy; create; hook a inside twin; ! together",
		"launch with cause": "deploy; create; hook up DEPLOY; ! only for the transition",
	})
}

// TestHookJobSimulation changes the leader at every step of the odd seeds. The world checks each start of a job.
func TestHookJobSimulation(t *testing.T) {
	tier.Long(t, "simulations")
	for seed := range seedsOf(seedCounts{fixed: 8, new: 60}) {
		t.Run(fmt.Sprintf("seed %d", seed), func(t *testing.T) {
			w := newJobWorld(t, seed, map[string]int{})
			w.play(withJobGroup + "last 2s; create large empty" + pick(w.deploys, "", " warm", " migrating"))
			for _, id := range []string{"up", "up2", "a", "b"} {
				w.play("hook " + id + pick(w.deploys, "", " inside", " twin"))
			}
			w.calm = w.oneIn(3)
			w.act("desired 3")
			for range 300 {
				if w.oneIn(8) {
					w.act(pick(w.deploys, jobDisturbances...))
				}
				if w.oneIn(10) {
					w.someLate()
				}
				if seed%2 == 1 {
					w.look(w.view().GroupByID("default", "twin"), nil)
					w.loseLeader()
				}
				w.wait(time.Second)
				w.checkPrepared()
			}
			w.finish()
			by := w.view().Counts(w.group().UID).ByState
			if len(w.hookJobs) == 0 || by[autoscaling.PendingWait]+by[autoscaling.TerminatingWait] > 0 {
				t.Error(w.describe())
			}
		})
	}
}
