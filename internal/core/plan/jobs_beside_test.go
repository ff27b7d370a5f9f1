package plan_test

import "testing"

func TestAnExclusiveGroupAllowsJobsWhileItHasNoVolume(t *testing.T) {
	playAll(t, "deploy; create exclusive; 2m; run; ! is exclusive; set allow-jobs", map[string]string{
		"two at a time":        "run; run; 20s; ? jobs [RUNNING RUNNING]; 2m; ? starts [v1 job1 job1], serving [v1]",
		"scheduled":            "schedule; 2m; ? starts [v1 job1, failure []",
		"a deploy goes on":     "last 30m; run; 20s; deploy; 5m; ? jobs [RUNNING], serving [v2]",
		"no gap for a job":     "last 30m; run; 20s; volume; deploy; 9m; ? serving [v1]; 30m; ? jobs [SUCCEEDED], serving [v2]",
		"the last of a quota":  "quota 2; last 30m; run; run; 20s; deploy; 5m; ? serving [v2]",
		"a volume ends it":     "volume; deploy; 5m; run; ! is exclusive",
		"then in the instance": "volume; deploy; 5m; schedule; 2m; ? starts [v1 v2, jobs [SUCCEEDED, machines 1, failure []",
	})
	playVolumes(t, "0s", map[string]string{"a kept volume": "DB exclusive allow-jobs image=pg1; 1m; DB job; ! is exclusive"})
}
