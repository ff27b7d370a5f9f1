package plan_test

import (
	"testing"

	"github.com/asctl/as/test/tier"
)

func TestHooksWithoutRoom(t *testing.T) {
	tier.Long(t)
	playAll(t, withJobGroup+"create empty huge", map[string]string{
		"one launch makes room":  "quota 4; hook up twin; desired 6; 10m; ? pool 3",
		"one removal makes room": "desired 4; 1m; quota 4; hook a twin; desired 0; 5m; ? 3 hooks, machines 0",
		"nothing makes room":     "desired 4; 1m; quota 0; hook a twin; desired 0; 210s; ? 0 hooks, machines 0",
		"crashes lend the quota": "desired 2; 1m; quota 2; hook a twin; crash; 100s; ? 2 hooks, pool 2",
		"and their places":       "desired 2; 1m; shrink; hook a twin; crash; 100s; ? 2 hooks, pool 2",
		"after a long queue": `desired 1; 1m; hook a inside; hook b twin; last 5m; quota 1; desired 0; 390s;
			quota 2; 1m; ? 2 hooks`,
		"none is kept": "desired 1; 1m; quota 1; hook look plain UNHEALTHY; sick; 1m; ? serving [v1]",
		"launches have turns": `desired 10; 1m; hook up inside; hook a inside; last 30m; desired 0; 1m;
			last 5s; desired 1; 1m; ? pool 1`,
	})
	playAll(t, "unanswered; deploy; twin empty unbalanced unlisted exclusive; create empty; hook a twin", map[string]string{
		"an exclusive group is taken": "last 50m; run-twin; 10s; desired 1; 1m; desired 0; 5m; ? waits 0., heartbeatTimeout",
	})
}

func TestAKeptInstanceGivesItsPlaceToALaunchJob(t *testing.T) {
	tier.Long(t)
	const replaced = "; sick; 100s; ? serving [v1], waits 0., records 2"
	playAll(t, withJobGroup+"create; 1m; hook look plain UNHEALTHY unhurried", map[string]string{
		"at the quota":        "hook up; quota 2" + replaced,
		"in another group":    "hook up twin; quota 2" + replaced,
		"on full hosts":       "run; 3s; shrink; 1m; hook up" + replaced,
		"after its own job":   "hook up; hook a inside; quota 2" + replaced + ", jobs [SUCCEEDED SUCCEEDED]",
		"not if there's room": "hook up; quota 3; sick; 5m; ? serving [v1], waits 1.",
		"not for a removal":   "hook a; quota 2; sick; 5m; ? serving [v1], waits 1.",
	})
}

func TestADeployKeepsItsInstanceWhileALaunchJobHasNoRoom(t *testing.T) {
	tier.Long(t)
	const waits = "; deploy; 4m; ? starts [v1], serving [v1]"
	const deploys = "; deploy; 8m; ? serving [v2]"
	playAll(t, withJobGroup+"create; 1m", map[string]string{
		"full hosts":             "hook up; shrink" + waits + ", core free; 2h; ? serving [v1]",
		"in another group":       "hook up twin; shrink" + waits,
		"an exclusive group":     "set exclusive; hook up twin; shrink" + waits,
		"until the quota grows":  "hook up; quota 1" + waits + "; quota 3; 5m; ? serving [v2]",
		"as does a lifetime":     "hook up; shrink; set mortal; 10m; ? starts [v1], serving [v1]",
		"not for a job inside":   "hook up inside; shrink" + deploys,
		"not if it may be left":  "hook up lenient; shrink" + deploys,
		"not for a removal":      "hook a; shrink" + deploys,
		"not if it gets smaller": "hook up; shrink; cpu 50" + deploys,
	})
}

func TestHookJobsThroughOtherChanges(t *testing.T) {
	tier.Long(t)
	playAll(t, withJobGroup+"create; 1m; last 1m; hook a inside", map[string]string{
		"a former group is gone": "hook up twin; hook up next; deploy; 5m; delete-twin; rollback; 5m; ? serving [v1]",
		"it becomes exclusive":   "hook up only1; hook up inside only9 next; set exclusive; deploy; 12m; ? serving [v1], only1:",
		"the group is pruned":    "hook b twin; desired 0; 30s; unhook b; delete-twin; 3m; ? 2 hooks, twin exists",
		"the secret is pruned":   "secret; hook b inside secret; desired 0; 30s; unhook b; delete-secret; ! used by; 3m; delete-secret",
		"a warm pool reuses":     "set large reusing; desired 0; 2m; ? a:SCALE_IN",
		"the job stops it":       "desired 0; 30s; quit; 30s; ? jobs [SUCCEEDED], failures [twin, machines 0",
		"a restore":              "last 5m; desired 0; 30s; doubt; 1m; ? machines 1; 5m; ? machines 0",
		"a forced drain":         "hook up; deploy; 20s; drain-last; 15m; ? was forced, refresh SUCCESSFUL",
		"a slow deploy":          "hook up inside patient; last 70m; deploy; 80m; ? refresh SUCCESSFUL",
	})
}

func TestHookJobsKeepToRights(t *testing.T) {
	playAll(t, "unanswered; deploy; create; 1m", map[string]string{
		"an operator cancels none":    "hook a inside; desired 0; 20s; operator complete CONTINUE; ! only an editor",
		"an entrusted machine":        "hook a inside; foreign entrusted; remove; 1m; ? 1 hooks",
		"but not for a group's token": "limited hook a inside; foreign entrusted; remove; 1m; ? 0 hooks, is attached",
		"a machine that stays alive":  "hook a inside; foreign; remove; 1m; ? 0 hooks",
	})
}
