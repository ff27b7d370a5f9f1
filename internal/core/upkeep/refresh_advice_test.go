package upkeep_test

import (
	"strings"
	"testing"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/explain"
	"github.com/asctl/as/internal/fsm"
)

// wantAdvice checks what doctor advises for a kind of finding; "": there is no such finding.
func (d deployment) wantAdvice(kind, want string) {
	d.t.Helper()
	got := ""
	for _, f := range explain.GroupFindings(d.View().Reader, d.Group("web"), d.Now) {
		if f.Kind == kind {
			got = f.Next + " " + f.Advice + " " + f.Command
		}
	}
	if !strings.Contains(got, want) || (got == "") != (want == "") {
		d.t.Errorf("%s advises %q, want %q", kind, got, want)
	}
}

func TestRollbackToAVersionThatNoLongerStartsHasAWayOut(t *testing.T) {
	for _, cancel := range []bool{false, true} {
		d := newDeployment(t, "desired=3", nil)
		d.apply("v2")
		d.run("advance 30s; drive; advance 30s")
		d.failLaunchesOf("v1")
		d.wantReason(d.call(d.Ops.RollbackGroup), "")
		d.Gone(d.InstanceNamed("i5"))
		d.run("drive; advance 11s")
		if cancel {
			d.wantReason(d.call(d.Ops.CancelRefresh), "")
			d.wantAdvice("NOT_ROLLED_OUT", "asctl group refresh web --wait")
		}
		d.wantAdvice("BELOW_DESIRED", "asctl group refresh web --wait")
		d.wantReason(d.refresh(false, false), "")
		d.run("advance 31s; drive; advance 31s; drive; advance 31s; drive; advance 31s; drive")
		d.want("2 SUCCESSFUL: 3×v2, launches v2")
	}
}

func TestRefreshDoesNotWaitForASourceThatNoLongerStarts(t *testing.T) {
	for image, want := range map[string]string{
		"v2": "1 SUCCESSFUL: 4×v2, launches v2", "bad": "1 ROLLED_BACK: 2×v1, launches v1, not rolled out",
	} {
		d := newDeployment(t, "desired=2", func(r *autoscaling.Rollout) { r.Checkpoints = []int32{75} })
		d.LaunchFails = func(i *autoscaling.Instance) string {
			return map[string]string{"v1": "exit", "bad": "exit"}[d.image(i)]
		}
		d.run("set-desired web 4")
		d.apply(image)
		for range 20 {
			d.run("advance 10s")
		}
		d.want(want)
	}
}

func TestAdviceAfterARollbackFollowsItsCause(t *testing.T) {
	for failure, advice := range map[string]string{
		"exit status 1": "asctl group update web --configuration web@1",
		"host h1: pull r.test/shop: no basic auth credentials": "registries",
		"host h1: pull shop: pull access denied for shop":      "registries",
	} {
		d := newDeployment(t, "desired=2", nil)
		d.LaunchFails = func(*autoscaling.Instance) string { return failure }
		d.apply("v2")
		d.wantAdvice("NOT_ROLLED_OUT", advice)
		d.edit(func(g *autoscaling.GroupSpec) { g.Configuration.Version = 1 })
		d.wantAdvice("NOT_ROLLED_OUT", "")
	}
}

func TestRollbackDoesNotRestoreASecret(t *testing.T) {
	d := newDeployment(t, "desired=0", nil)
	set := func() {
		d.run("advance 1s")
		d.Write(func(tx *fsm.Tx) {
			tx.PutSecret(&autoscaling.Secret{Namespace: "default", ID: "db", UpdateTime: tx.Now()})
		})
	}
	set()
	d.Write(func(tx *fsm.Tx) {
		v := *tx.ConfigurationVersion(tx.ConfigurationByID("default", "web").UID, 1)
		v.Template.SecretEnv = map[string]string{"PASSWORD": "db"}
		tx.PutConfigurationVersion(&v)
	})
	d.run("set-desired web 2")
	set()
	d.failLaunchesOf("v1")
	d.wantReason(d.refresh(true, false), "")
	d.want("1 ROLLED_BACK: 2×v1, launches v1", "secret")
	d.wantAdvice("SECRET_NOT_RESTORED", "asctl secret set db")
	set()
	d.wantAdvice("SECRET_NOT_RESTORED", "")
}

func TestAdviceAfterAMissedApprovalIsToTryAgain(t *testing.T) {
	d := newDeployment(t, "desired=2", func(r *autoscaling.Rollout) { r.RequireApproval = true })
	d.apply("v2")
	d.run("advance 24h")
	d.wantAdvice("NOT_ROLLED_OUT", "asctl group refresh web --wait")
}

func TestAFailedFixIsToldBeforeTheFailureThatItWasToFix(t *testing.T) {
	d := newDeployment(t, "desired=1", nil)
	d.LaunchFails = func(i *autoscaling.Instance) string { return "error of " + d.image(i) }
	d.run("set-desired web 2")
	d.apply("v2")
	for range 20 {
		d.run("advance 10s")
	}
	r, g := d.View().Reader, d.Group("web")
	e := explain.Group(r, g, d.Now)
	e.AddFindings(g, explain.GroupFindings(r, g, d.Now))
	if !strings.Contains(e.Overview[0], "error of v2") || !strings.Contains(strings.Join(e.Overview, " "), "error of v1") {
		t.Errorf("the overview is %q", e.Overview)
	}
}

func TestARollbackNamesTheProtectedInstanceThatItLeaves(t *testing.T) {
	d := newDeployment(t, "desired=2", nil)
	d.apply("v2")
	d.run("advance 30s")
	d.run("protect web i3")
	d.wantAdvice("ROLLBACK_INCOMPLETE", "")
	d.wantReason(d.call(d.Ops.RollbackGroup), "")
	id := string(d.InstanceNamed("i3").ID)
	d.want("1 ROLLED_BACK: 1×v1 1×v2, launches v1, not rolled out", id+" is protected, and still runs web@2")
	d.wantAdvice("ROLLBACK_INCOMPLETE", "asctl instance unprotect web/"+id)
	d.run("unprotect web i3")
	d.wantAdvice("ROLLBACK_INCOMPLETE", "asctl group rollback web")
	d.wantReason(d.call(d.Ops.RollbackGroup), "")
	d.want("1 ROLLED_BACK: 2×v1, launches v1, not rolled out")
	d.wantAdvice("ROLLBACK_INCOMPLETE", "")
}

func TestARollbackIsCompleteBesideAProtectedInstanceOfAnotherVersion(t *testing.T) {
	d := newDeployment(t, "desired=3", nil)
	d.run("protect web i1")
	for _, image := range []string{"v2", "v3"} {
		d.apply(image)
		d.run("advance 30s; drive; advance 30s")
	}
	d.wantReason(d.call(d.Ops.RollbackGroup), "")
	d.want("2 ROLLED_BACK: 1×v1 2×v2, launches v2, not rolled out")
	d.wantAdvice("ROLLBACK_INCOMPLETE", "")
	if warning := d.Group("web").Refresh.Progress; warning != "" {
		t.Errorf("the rollback warns: %s", warning)
	}
}
