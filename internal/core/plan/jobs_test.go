package plan_test

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess/admission"
	"github.com/asctl/as/internal/core/assess/versions"
	"github.com/asctl/as/internal/core/plan"
	"github.com/asctl/as/internal/core/upkeep"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/test/tier"
)

func playAll(t *testing.T, opening string, scripts map[string]string) {
	for name, script := range scripts {
		t.Run(name, func(t *testing.T) { newJobWorld(t, 1, map[string]int{}).play(opening + ";" + script) })
	}
}

func TestJobs(t *testing.T) {
	tier.Long(t)
	playAll(t, "deploy; create empty sleepy hooks", map[string]string{
		"is no instance": `run; ? jobs [PENDING]; 15s; ? jobs [RUNNING], desired 0, records 0, pool 0; remove; ! j-;
			1m; ? jobs [SUCCEEDED], code 0, records 0, machines 0; kill; ! has ended`,
		"fails at once":   "exit 3; last 0s; run; 30s; ? jobs [FAILED], code 3, machines 0",
		"keeps its log":   "set unlisted; last 0s; run; 4s; ? jobs [SUCCEEDED], machines 1; 3s; ? machines 0",
		"times out":       "last 2h; run; 59m; ? jobs [RUNNING]; 3m; ? jobs [FAILED], timeout of 1h, machines 0",
		"is cancelled":    "run; 15s; kill; kill; run; kill; 15s; ? jobs [CANCELLED CANCELLED], starts [job1], machines 0",
		"loses its host":  "run; 15s; silence; lose; 1m; ? jobs [UNKNOWN]; heal; 3m; ? starts [job1], machines 0",
		"outlasts a gap":  "run; 15s; silence; 5m; heal; 1m; ? jobs [SUCCEEDED]",
		"ends in a boot":  "run; 15s; reboot; 1m; ? jobs [UNKNOWN], starts [job1]",
		"holds a drain":   "last 5m; run; 15s; drain; 6m; ? jobs [SUCCEEDED]",
		"yields to force": "last 5m; run; 15s; drain force; 15s; ? jobs [RUNNING]; 15s; ? jobs [CANCELLED]",
		"is left alone": `last 30m; run; desired 1; 1m; deploy; 5m; ? serving [v2]; desired 0; run; 1m;
			? jobs [RUNNING RUNNING], v2 job2]`,
		"twenty at most":      strings.Repeat("run;", 21) + "! 20 unfinished",
		"shares the quota":    "quota 0; run; ! quota; quota 1; run; run; 15s; ? [RUNNING PENDING]; 2m; ? [SUCCEEDED SUCCEEDED]",
		"holds a deletion":    "run; 15s; delete; ? ACTIVE, unfinished job; delete force; 15s; ? DELETED, [CANCELLED], machines 0",
		"not while paused":    "pause; run; ! paused",
		"skips runs":          "last 100s; exit 1; schedule; 130s; ? jobs [RUNNING], previous job; 45s; ? failure [job j-",
		"skips while pending": `schedule; hang; 130s; ? jobs [PENDING], previous job; 55s; ? jobs [FAILED`,
	})
	playAll(t, "provider vms; deploy", map[string]string{
		"other providers": "create migrating; ! vms runs no jobs; create empty; run; ! vms runs no; schedule; ! vms runs no",
	})
}

func TestPreDeployInANewGroup(t *testing.T) {
	tier.Long(t)
	playAll(t, "deploy", map[string]string{
		"needs refreshes": "create migrating manual; ! on_change",
		"comes first": `create migrating; 20s; ? SCALE_OUT IN_PROGRESS, records 0; run; ! preDeploy;
			1m; ? starts [job1 v1], SCALE_OUT SUCCESSFUL`,
		"fails": `exit 1; create migrating warm; 2h; ? starts [job1], SCALE_OUT FAILED, PRE_DEPLOY_FAILED;
			refresh; 2m; ? refresh FAILED; rollback; ! not passed; exit 0; refresh; 3m; ? serving [v1], refresh SUCCESSFUL`,
		"is superseded": "exit 1; create migrating; 15s; exit 0; deploy; 3m; ? starts [job1 job2 v2]",
		"is resized":    "create migrating large; 5s; desired 4; desired 1; 2m; ? starts [job1 v1]",
		"is paused":     "create migrating; 15s; pause; 1m; ? starts [job1]; resume; 2m; ? serving [v1]",
		"is deleted":    "create migrating; 15s; delete force; 1m; ? DELETED, machines 0",
		"not at a wake": "create migrating sleepy empty; 1m; ? starts [job1]; wake; 1m; ? starts [job1 v1]",
		"is added":      "create; 1m; set migrating; 1m; deploy; 4m; ? starts [v1 job2 v2]",
	})
}

func TestPreDeployInARefresh(t *testing.T) {
	tier.Long(t)
	playAll(t, "deploy; create migrating; 1m", map[string]string{
		"once a version": `deploy; 20s; ? refresh CANARY j-; 3m; ? refresh SUCCESSFUL; remove; 1m; refresh all; 3m;
			revert 1; 3m; ? starts [job1 v1 job2 v2 v2 v2 v1]`,
		"fails": `exit 1; deploy; 2h; ? starts [job1 v1 job2], ROLLED_BACK, exit status 1; remove; 1m; ? serving [v1];
			exit 0; refresh; 4m; ? serving [v2]`,
		"fails without a rollback": "set no-rollback; exit 1; deploy; 2m; remove; 1m; ? refresh FAILED, serving [v1]",
		"does not stall":           "last 2h; deploy; 15s; last 1m; deploy; 130m; ? starts [job1 v1 job2 job3 v3], refresh SUCCESSFUL",
		"a cancel waits":           "deploy; 15s; cancel; 5s; ? refresh CANARY; 2m; ? refresh CANCELLED, [SUCCEEDED SUCCEEDED], job2]",
		"a rollback waits":         "deploy; 15s; rollback; 5s; ? ROLLING_BACK; 2m; ? ROLLED_BACK, [SUCCEEDED SUCCEEDED], job2]",
		"a revert waits":           "deploy; 15s; revert 1; 5s; ? waiting for the preDeploy; 2m; ? refresh SUCCESSFUL, job2]",
		"also at size 0": `deploy; 4m; desired 0; 1m; deploy; 15s; revert 1; 5s; ? waiting for the preDeploy;
			1m; ? refresh SUCCESSFUL`,
		"no other job is awaited": "last 30m; run; 15s; last 5s; deploy; 3m; ? refresh SUCCESSFUL, RUNNING",
		"has no place":            "quota 1; deploy; 5m; ? ROLLED_BACK, quota, starts [job1 v1]",
		"provider without jobs":   "provider vms; deploy; 15s; ? ROLLED_BACK, vms runs no jobs, starts [job1 v1]",
	})
}

func TestNoOldLaunchOutlastsAPreDeploy(t *testing.T) {
	tier.Long(t)
	w := newJobWorld(t, 1, nil)
	w.play("deploy never-up; create migrating; 1m; last 0s; deploy")
	w.settle(w.runningRefresh)
	if old := versions.FirstOutdated(w.view().Reader, w.group()); old != "" {
		t.Errorf("%s can enter service before the next pass", old)
	}
}

func TestExclusiveGroups(t *testing.T) {
	tier.Long(t)
	playAll(t, "volume; deploy; create exclusive; 1m", map[string]string{
		"settings":                 "set large; ! must be 1; set warm; ! two machines; set gapless; ! below 100",
		"standby":                  "standby; ? allows no standby",
		"attach":                   "attach; ? allows no standby",
		"detach":                   "detach; ? allows no standby",
		"deploy":                   "deploy; 3m; ? starts [v1 v2], refresh SUCCESSFUL",
		"bad version":              "deploy crashes; 5m; ? starts [v1 v2 v1], ROLLED_BACK",
		"successors":               "remove; 1m; reboot; 1m; ? starts [v1 v1 v1]; set mortal; 3m; ? starts [v1 v1 v1 v1",
		"wake":                     "set sleepy; desired 0; wake; 1m; ? starts [v1 v1]",
		"reboot":                   "silence; reboot; 5m; heal; 1m; ? starts [v1 v1], serving [v1]",
		"jobs":                     "run; ! instance exec; desired 0; 1m; run; run; ! unfinished; desired 1; 2m; ? starts [v1 job1 v1]",
		"drain":                    "drain force; 5m; ? starts [v1]; deploy; 3m; ? serving [v2], moves 0; release; 2m; ? serving [v2], moves 1",
		"lost host":                "silence; fence; 5m; ? starts [v1], release-volume; release; 2m; ? serving [v1], moves 1",
		"released":                 "release; remove; 1m; drain; 1m; ? starts [v1 v1], moves 0",
		"released during a launch": "desired 0; 1m; desired 1; release; drain; 2m; ? serving [v1], moves 1",
		"new group":                "drain; delete force; 1m; create exclusive; 1m; ? starts [v1 v1], moves 0",
		"other zone":               "set elsewhere; rebalance; 5m; deploy; 5m; ? starts [v1], serving [v1], release-volume",
		"full quota":               "quota 1; set migrating; deploy; 4m; ? starts [v1 job2 v2], refresh SUCCESSFUL",

		"failed migration":       "set migrating; exit 1; deploy; 4m; ? starts [v1 job2 v1], ROLLED_BACK",
		"bad after a migration":  "set migrating; deploy crashes; 5m; ? starts [v1 job2 v2 v1], ROLLED_BACK",
		"bad after a crash":      "set migrating; remove; deploy crashes; 5m; ? ROLLED_BACK, serving [v1]",
		"bad in a gap":           "remove; deploy exits; 5m; ? ROLLED_BACK, serving [v1]",
		"bad while asleep":       "set migrating sleepy; desired 0; 1m; deploy crashes; 5m; ? ROLLED_BACK",
		"protected from the gap": "set migrating; protect; deploy; 2h; ? starts [v1], ROLLED_BACK, is gone",
	})
	playAll(t, "volume :ro; deploy", map[string]string{
		"one group a volume":     "volume; deploy; create exclusive; twin exclusive; ! another exclusive group",
		"the first one keeps it": "volume; deploy; create exclusive empty; twin exclusive; desired 1; 2m; ? starts [v2], another",
		"a launch may run on":    "deploy never-up; create exclusive; 20s; silence; 10m; ? starts [v2], --fenced",
		"while it launches":      "volume; deploy; create; 1s; set exclusive; 1m; release",
		"finds its host full":    "volume; deploy; full a; create exclusive; release; drain; 1s; heal; 1m; ? serving [v2], records 1",
		"moves without data":     "create exclusive; 1m; drain; 2m; ? serving [v1], moves 1",
		"waits for a fence":      "create exclusive; 1m; silence; lose; remove; 1h; ? starts [v1], --fenced; fence; 2m; ? moves 1",
		"becomes exclusive":      "volume; deploy; create; 1m; run; set exclusive; ! at most one; 1m; set exclusive; release",
	})
}

func TestTheMachineOfAJob(t *testing.T) {
	tier.Long(t)
	for _, c := range []struct{ configured, command, args []string }{
		{nil, nil, []string{"work"}},
		{[]string{"serve"}, []string{"work"}, nil},
	} {
		w := newJobWorld(t, 1, nil)
		w.template.Command, w.template.Args = c.configured, []string{"--port=80"}
		w.play("deploy; create migrating empty; 1m; run")
		migration, _ := plan.Spec(w.view().Reader, w.jobs()[0])
		s, err := plan.Spec(w.view().Reader, w.jobs()[1])
		if err != nil || !slices.Equal(s.Command, c.command) || !slices.Equal(s.Args, c.args) {
			t.Fatalf("%q %q, %v", s.Command, s.Args, err)
		}
		if s.Env["AS_JOB"] != s.Instance || len(s.Ports) > 0 || s.Job.FreshImage || !migration.Job.FreshImage {
			t.Errorf("the job has %+v, the migration %+v", s, migration)
		}
		var events []autoscaling.EventType
		for e := range w.view().Events(0) {
			if e.Subject == migration.Instance || e.Instance != "" {
				events = append(events, e.Type)
			}
		}
		if !slices.Equal(events, []autoscaling.EventType{autoscaling.EventJobStarted, autoscaling.EventJobEnded}) {
			t.Errorf("events %v", events)
		}
	}
}

func TestAJobFailsToStartOnlyIfThatIsCertain(t *testing.T) {
	tier.Long(t)
	for class, want := range map[providers.Class]autoscaling.JobState{
		providers.Failed: autoscaling.JobFailed, providers.UnknownOutcome: autoscaling.JobUnknown,
		providers.StaleEpoch: autoscaling.JobUnknown, providers.Unauthorized: autoscaling.JobUnknown,
		providers.NotFound: autoscaling.JobUnknown,
	} {
		w := newJobWorld(t, 1, nil)
		w.play("deploy; create empty unlisted; run; 1s")
		j := *w.jobs()[0]
		j.Attempts = 3
		err := providers.Errorf(class, "no")
		e, _ := errors.AsType[*providers.Error](err)
		e.Answered = true
		fact, _ := plan.Machine{Action: plan.Start, Instance: &j}.Outcome(providers.Machine{}, err)
		w.do("start", func(tx *fsm.Tx) error { fact(tx); return nil })
		if got := w.jobs()[0].JobState(); got != want {
			t.Errorf("%v: %s, want %s", class, got, want)
		}
	}
}

func TestAWaitingJobIsNotLaunchedAsAnInstance(t *testing.T) {
	tier.Long(t)
	w := newJobWorld(t, 1, nil)
	w.play("deploy; create empty; quota 1; last 1h; run; run; 30s; quota 2; desired 1")
	group, id := w.group().UID, w.jobs()[1].ID
	if p := plan.Glance(w.view().Reader, group, w.now, []autoscaling.InstanceID{id}); len(p.Decisions) > 0 {
		t.Error("an incremental pass launches it")
	}
	w.do("hurry", func(tx *fsm.Tx) error { upkeep.Hurry(tx, group); return nil })
	if j := w.jobs()[1]; j.State != autoscaling.Initial {
		t.Errorf("a held request has made it %s, on host %q", j.State, j.Host)
	}
}

func TestTheRemovalOfAHostWaitsForTheVolumeOfAnIdleGroup(t *testing.T) {
	tier.Long(t)
	for script, waits := range map[string]bool{"1s": true, "release": false, "delete": false, "silence; fence": false} {
		w := newJobWorld(t, 1, nil)
		w.play("volume; deploy; create exclusive; 1m; desired 0; 1m;" + script)
		r := w.view().Reader
		h := *r.Host("sim", w.host())
		h.Drain = &autoscaling.HostDrain{Remove: true}
		if due := admission.HostRemovalDue(r, &h); due == waits {
			t.Errorf("after %q: due %v", script, due)
		}
	}
}
