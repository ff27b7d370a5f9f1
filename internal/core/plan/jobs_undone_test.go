package plan_test

import "testing"

func TestAnUndonePreDeployRunsAtTheNextRefresh(t *testing.T) {
	const isDone = ", refresh SUCCESSFUL; refresh; ! have the content"
	keepsInstance := map[string]string{
		"once":   "undo; 5m; ? starts [job1 v1]; refresh; 2m; ? starts [job1 v1 job1]" + isDone,
		"slowly": "undo; last 2h; refresh; 3h; ? starts [job1 v1 job1]" + isDone,
		"a failure blocks no repair": `undo; exit 1; refresh; 2m; ? refresh FAILED; remove; 2m; ? serving [v1];
			exit 0; refresh; 2m; ? starts [job1 v1 job1 v1 job1]` + isDone,
		"of each version": "deploy; 5m; undo; revert 1; 5m; revert 2; 5m; ? job2 v2 job1 v1 job2 v2]" + isDone,
		"a new version":   "undo; deploy; 5m; ? starts [job1 v1 job2 v2]" + isDone,
		"with all":        "undo; refresh all; 5m; ? starts [job1 v1 job1 v1]" + isDone,
	}
	playAll(t, "deploy; create migrating; 2m", keepsInstance)
	playAll(t, "deploy; create migrating exclusive allow-jobs; 2m", keepsInstance)
	playAll(t, "volume; deploy; create migrating exclusive allow-jobs; 2m", map[string]string{
		"in a gap":       "undo; refresh; 5m; ? starts [job1 v1 job1 v1], serving [v1]" + isDone,
		"fails in a gap": "undo; exit 1; refresh; 5m; ? starts [job1 v1 job1 v1], serving [v1], refresh FAILED",
	})
}

func TestAStartWithoutTheDataUndoesMigrations(t *testing.T) {
	const isStale = "; 3m; ? db serves 1, cache is stale"
	for _, job := range []string{"migrating", "each-change"} {
		playVolumes(t, "DB mount=data exclusive; 1m; CACHE n=0; CACHE "+job, map[string]string{
			"a deploy":     "DB image=v2; 3m; - is stale",
			"another path": "DB mount=data+logs; 3m; - is stale",
			"renamed":      "DB at=logs" + isStale,
			"created anew": "DB delete; 1m; DB at=logs exclusive" + isStale,
			"removed":      "DB n=0; 1m; rm h0; DB n=1" + isStale,
			"released":     "silence h0; fence h0; 1m; DB release" + isStale,
		})
	}
}

func TestARepeatedPreDeployKeepsTheWayBack(t *testing.T) {
	const goesBack = "; 5m; rollback; 5m; ? serving [v1], refresh ROLLED_BACK"
	for _, traits := range []string{"", "exclusive"} {
		playAll(t, "deploy; create migrating "+traits+"; 2m; deploy; 5m; undo", map[string]string{
			"succeeded": "refresh" + goesBack,
			"failed":    "exit 1; refresh; 5m; ? serving [v2]" + goesBack,
			"retried":   "exit 1; refresh; 5m; exit 0; refresh" + goesBack,
		})
	}
}

func TestAPreDeployRunsAgainIfItsDataIsReplacedMeanwhile(t *testing.T) {
	const isOvertaken = "; 20s; ? RUNNING; undo; 5m; ? refresh SUCCESSFUL, "
	playAll(t, "deploy", map[string]string{
		"a deploy":     "create migrating; 2m; deploy" + isOvertaken + "v1 job2 job2 v2]",
		"a repetition": "create migrating; 2m; undo; refresh" + isOvertaken + "v1 job1 job1]",
		"a task":       "create each-change empty; 2m; deploy" + isOvertaken + "[job1 job2 job2]",
	})
}

func TestTheInstanceAfterARepeatedPreDeployIsJudged(t *testing.T) {
	playAll(t, "deploy; create migrating exclusive; 2m; undo", map[string]string{
		"it cannot start": "last 2m; refresh all; 90s; ? RUNNING; full a; full b; 20m; heal; 30m; ? refresh ROLLED_BACK",
	})
}
