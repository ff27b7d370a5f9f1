package control_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/hashicorp/raft"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/core/control/controltest"
	"github.com/asctl/as/internal/core/control/controltest/story"
	"github.com/asctl/as/internal/core/plan"
	"github.com/asctl/as/internal/core/upkeep"
	"github.com/asctl/as/internal/explain"
	"github.com/asctl/as/internal/fsm"
)

var oldName = control.ConfigurationName{Namespace: "default", ID: "old"}

// runningOld returns group web with two instances of configuration old.
func runningOld() *story.Story {
	s := &story.Story{World: controltest.New()}
	s.ExecAll("configuration old image=v1 ports=80; configuration new image=v2 ports=80;" +
		"group web max=5 desired=2 configuration=old pools=edge/web cooldown=0s; drive")
	return s
}

// wantResult runs commands. Their output must contain want; "": no refusal.
func wantResult(t *testing.T, s *story.Story, script, want string) {
	t.Helper()
	if got := s.ExecAll(script); !strings.Contains(got, want) || want == "" && strings.Contains(got, "! ") {
		t.Fatalf("%s: %q, want %q", script, got, want)
	}
}

func sweepConfigurations(s *story.Story) (swept int) {
	s.Write(func(tx *fsm.Tx) { swept = upkeep.SweepConfigurations(tx, 10) })
	return swept
}

// reload replaces the state by its snapshot.
func reload(t *testing.T, m *fsm.Machine) {
	t.Helper()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	store := raft.NewInmemSnapshotStore()
	sink, err := store.Create(1, 1, 1, raft.Configuration{}, 0, nil)
	must(err)
	snapshot, err := m.Snapshot()
	must(err)
	must(snapshot.Persist(sink))
	_, saved, err := store.Open(sink.ID())
	must(err)
	must(m.Restore(saved))
}

func TestADeferredDeletionFreesTheIDAndEndsWithTheLastInstance(t *testing.T) {
	s := runningOld()
	uid := s.View().ConfigurationByID("default", "old").UID
	wantResult(t, s, "delete-configuration old deferred", "IN_USE: group web launches from")
	wantResult(t, s, "update web configuration=new; delete-configuration old", "IN_USE: group web has instances")
	wantResult(t, s, "quotas configurations=2; delete-configuration old deferred", "")
	for _, id := range []string{"old", string(uid)} {
		wantResult(t, s, "delete-configuration "+id+" deferred", "NOT_FOUND")
		wantResult(t, s, "update web configuration="+id, "DEPENDENCY_MISSING")
	}
	wantResult(t, s, "configuration old image=v3 ports=80", "") // within the quota

	reload(t, s.Machine)
	if problem := restoreAndConfirm(s, true); problem != "" {
		t.Error(problem)
	}
	r := s.View().Reader
	for i := range r.Instances(s.Group("web").UID) {
		if spec, err := plan.Spec(r, i); err != nil || spec.Image != "v1" {
			t.Errorf("%s has the image %q, %v", i.ID, spec.Image, err)
		}
		if e := fmt.Sprint(explain.Instance(r, i, s.Now)); !strings.Contains(e, "deleted configuration old") ||
			strings.Contains(e, "configurations/old") {
			t.Errorf("the explanation refers to the new configuration: %s", e)
		}
	}
	wantResult(t, s, "set-desired web 1; drive; advance 1h; drive", "")
	if sweepConfigurations(s) != 0 {
		t.Fatal("swept while an instance runs")
	}
	wantResult(t, s, "set-desired web 0; drive; advance 1h; drive", "")
	if sweepConfigurations(s) != 1 || s.View().Configuration(uid) != nil || s.View().ConfigurationVersion(uid, 1) != nil {
		t.Error("it outlives its instances")
	}
	if c := s.View().ConfigurationByID("default", "old"); c == nil || c.UID == uid {
		t.Errorf("the id names %v", c)
	}
}

func TestADeletingGroupGoesOnWithoutItsConfiguration(t *testing.T) {
	s := runningOld()
	wantResult(t, s, "delete web force; delete-configuration old", "IN_USE")
	wantResult(t, s, "delete-configuration old deferred; configuration old; delete-configuration old", "")
	g, r := s.Group("web"), s.View().Reader
	if g.State != autoscaling.GroupDeleting || g.Configuration.ID != "" {
		t.Fatalf("%s with %v", g.State, g.Configuration)
	}
	if p := assess.ProviderOf(r, g); p != "sim" { // or nothing would say that the deletion waits for a provider that is down
		t.Errorf("its provider is %q", p)
	}
	if e := explain.Group(r, g, s.Now); !strings.Contains(e.Summary, "DELETING with 2 instances") {
		t.Error(e)
	}
	wantResult(t, s, "drive; advance 1h; drive", "")
	if state := s.Group("web").State; state != autoscaling.GroupDeleted || sweepConfigurations(s) != 1 {
		t.Errorf("the group is %s, or its configuration stays", state)
	}
}

func TestOnlyInstancesOfADeletedConfigurationKeepItsSecrets(t *testing.T) {
	s, secret := runningOld(), control.SecretName{Namespace: "default", ID: "db"}
	s.MustDo(func(tx *fsm.Tx) error {
		if _, err := s.Ops.SetSecret(tx, control.SetSecretRequest{Name: secret, KeyID: "k", Sealed: []byte("x")}); err != nil {
			return err
		}
		_, _, err := s.Ops.UpdateConfiguration(tx, controltest.EditConfiguration(tx.Reader, oldName, func(t *autoscaling.Template) {
			t.SecretEnv = map[string]string{"DB": "db"}
		}))
		return err
	})
	remove := func(tx *fsm.Tx) error { return s.Ops.DeleteSecret(tx, secret) }
	wantResult(t, s, "set-desired web 3; drive; update web configuration=new; delete-configuration old deferred", "")
	if err := s.Do(remove); err == nil || !strings.Contains(err.Error(), "used by group web") {
		t.Errorf("with instances: %v", err)
	}
	wantResult(t, s, "set-desired web 0; drive; advance 1h; drive", "")
	if err := s.Do(remove); err != nil {
		t.Errorf("without instances: %v", err)
	}
}

func TestADeferredDeletionDoesNotHideAnUnusedConfiguration(t *testing.T) {
	s := runningOld()
	wantResult(t, s, "delete-configuration new deferred", "")
	if hidden := s.View().DeletedConfigurations(); len(hidden) > 0 || s.View().ConfigurationByID("default", "new") != nil {
		t.Errorf("an unused configuration stays: %v", hidden)
	}
}

func TestAnAlarmWithoutRulesChangesOnlyItsState(t *testing.T) {
	s := runningOld()
	wantResult(t, s, "alarm web/high; report web/high 90; advance 2m; report web/high 90", "")
	if g := s.Group("web"); g.Desired != 2 || s.View().AlarmTask(g.UID, "high").State != autoscaling.AlarmAlarm {
		t.Errorf("desired %d, alarm %+v", g.Desired, s.View().AlarmTask(g.UID, "high"))
	}
}
