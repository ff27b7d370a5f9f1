package plan_test

import "testing"

func TestATaskRunsAtEachChange(t *testing.T) {
	scripts := map[string]string{
		"a return":           "deploy; 2m; revert 1; 2m; revert 2; 2m; ? starts [job1 job2 job1 job2], refresh SUCCESSFUL",
		"no change":          "revert 1; 2m; refresh; ! have the content; ? starts [job1]",
		"after a failure":    "exit 1; deploy; 2m; exit 0; revert 1; 2m; ? starts [job1 job2 job1], refresh SUCCESSFUL",
		"during a job":       "deploy; 15s; revert 1; 4m; ? starts [job1 job2 job1], refresh SUCCESSFUL",
		"a return fails":     "deploy; 2m; exit 1; revert 1; 1h; exit 0; refresh; 2m; ? starts [job1 job2 job1 job1]",
		"rollback and back":  "deploy; 2m; rollback; 2m; ? starts [job1 job2]; revert 1; 2m; ? starts [job1 job2 job1]",
		"rollback and forth": "deploy; 2m; rollback; 2m; refresh; 2m; ? starts [job1 job2], refresh SUCCESSFUL",
	}
	playAll(t, "deploy; create each-change empty; 2m", scripts)
	playAll(t, "volume; deploy; create each-change exclusive empty; 2m", scripts)
	playAll(t, "deploy", map[string]string{
		"is set later": `create migrating empty; 2m; deploy; 2m; revert 1; 2m; set each-change; 2m; ? starts [job1 job2];
			deploy; 2m; revert 1; 2m; ? starts [job1 job2 job3 job1]`,
		"with instances": "create each-change; 2m; deploy; 5m; revert 1; 5m; ? starts [job1 v1 job2 v2 job1 v1]",
		"never left":     "create each-change; 2m; exit 1; deploy; 2m; revert 1; remove; 2m; ? starts [job1 v1 job2 v1]",
	})
}
