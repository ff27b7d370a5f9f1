package winddown

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/core/control/controltest"
	"github.com/asctl/as/internal/fsm"
)

type world struct {
	*controltest.World
	t     *testing.T
	stage Stage
}

func nameOf(id string) control.GroupName { return control.GroupName{Namespace: "default", ID: id} }

// serve creates a group with one instance in service.
func (w world) serve(id string, edit func(*control.CreateGroupRequest), ports ...int32) {
	w.Advance(time.Second)
	w.MustDo(func(tx *fsm.Tx) error {
		_, _, err := w.Ops.CreateConfiguration(tx, control.CreateConfigurationRequest{
			Namespace: "default", NewMeta: control.NewMeta{ID: id}, Template: autoscaling.Template{Provider: "sim", Ports: ports},
		})
		return err
	})
	req := control.CreateGroupRequest{Namespace: "default", NewMeta: control.NewMeta{ID: id}, Spec: autoscaling.DefaultGroupSpec()}
	req.Spec.Min = 1
	req.Spec.Max = 1
	req.Spec.Configuration.ID = id
	if edit != nil {
		edit(&req)
	}
	w.MustDo(func(tx *fsm.Tx) error {
		_, err := w.Ops.CreateGroup(tx, req)
		return err
	})
	w.Drive()
}

func dependingOn(list string) func(*control.CreateGroupRequest) {
	return func(req *control.CreateGroupRequest) {
		req.Labels = map[string]string{autoscaling.DependsOnLabel: list}
	}
}

func (w world) wantOrder(want ...string) {
	w.t.Helper()
	var got []string
	r := w.View().Reader
	for left := slices.Collect(r.Groups("")); len(left) > 0; {
		var ids []string
		for _, g := range Next(r, left) {
			ids = append(ids, g.ID)
		}
		left = slices.DeleteFunc(left, func(g *autoscaling.Group) bool { return slices.Contains(ids, g.ID) })
		got = append(got, strings.Join(ids, " and "))
	}
	if !slices.Equal(got, want) {
		w.t.Errorf("the groups end in the order %q, want %q", got, want)
	}
}

func (w world) wantWait(group autoscaling.UID, want string, state autoscaling.GroupState) {
	w.t.Helper()
	var got string
	w.MustDo(func(tx *fsm.Tx) (err error) {
		got, err = Advance(tx, w.Ops, group, w.stage)
		return err
	})
	matches := strings.Contains(got, want) && (got == "") == (want == "")
	if is := w.View().Group(group).State; !matches || is != state {
		w.t.Fatalf("the group is %s and waits for %q, want %s and %q", is, got, state, want)
	}
}

func TestWorkersEndBeforeTheServicesThatTheyUse(t *testing.T) {
	w := world{World: controltest.New(), t: t, stage: Delete}
	w.serve("cache", nil, 6379)
	w.serve("metrics", dependingOn("api,gone"), 9100)
	w.serve("api", nil, 8000)
	w.serve("db", func(req *control.CreateGroupRequest) { req.Spec.Exclusive = true }, 5432)
	check := &autoscaling.BusyCheck{Metric: "busy", MaxBusyTime: time.Hour}
	w.serve("checked", func(req *control.CreateGroupRequest) { req.Spec.BusyCheck = check }, 8080)
	w.serve("portless", nil)
	w.wantOrder("portless and checked", "metrics", "api", "cache", "db")
}

func TestANeededWorkerStillEndsBeforeTheServers(t *testing.T) {
	w := world{World: controltest.New(), t: t, stage: Delete}
	w.serve("worker", nil)
	w.serve("web", dependingOn("worker"), 8000)
	w.serve("queue", nil, 6379)
	w.wantOrder("web", "worker", "queue")
}

func TestAGroupOutlastsThoseWhoseHooksRunInIt(t *testing.T) {
	w := world{World: controltest.New(), t: t, stage: Delete}
	w.serve("web", nil, 8000)
	w.serve("tools", dependingOn("web"))
	w.MustDo(func(tx *fsm.Tx) error {
		_, err := w.Ops.CreateLifecycleHook(tx, control.CreateChildRequest[autoscaling.LifecycleHook]{
			Parent: nameOf("web"), NewMeta: control.NewMeta{ID: "leave"}, Record: autoscaling.LifecycleHook{
				Transition: autoscaling.TransitionTerminating, Job: &autoscaling.JobSpec{Command: []string{"leave"}}, JobGroup: "tools",
				HeartbeatTimeout: time.Hour, DefaultResult: autoscaling.ResultContinue,
			},
		})
		return err
	})
	w.wantOrder("web", "tools")
}

func TestGroupsThatNeedEachOtherEnd(t *testing.T) {
	w := world{World: controltest.New(), t: t, stage: Delete}
	w.serve("a", dependingOn("b"), 80)
	w.serve("b", dependingOn("a"), 80)
	w.wantOrder("b", "a")
}

func TestAProtectedTaskEndsAndNoOtherBegins(t *testing.T) {
	w := world{World: controltest.New(), t: t, stage: Delete}
	w.serve("worker", func(req *control.CreateGroupRequest) { req.Spec.DeletionProtection = autoscaling.ProtectionAll })
	group := w.Group("worker").UID
	id := string(slices.Collect(w.View().Instances(group))[0].ID)
	protect := func(duration *time.Duration) func(*fsm.Tx) error {
		return func(tx *fsm.Tx) error {
			_, err := w.Ops.SetInstanceProtection(tx, control.SetInstanceProtectionRequest{
				Group: nameOf("worker"), Instances: []string{id}, Protected: duration != nil, ExpireAfter: duration,
			})
			return err
		}
	}
	w.MustDo(protect(new(time.Minute)))
	w.Ops.WindsDown = func() bool { return true }
	w.wantWait(group, "is protected until", autoscaling.GroupActive)
	w.MustDo(protect(new(time.Hour)))
	w.MustDo(protect(nil))
	if err := w.Do(protect(new(time.Minute))); err == nil {
		t.Error("the worker may take another task")
	}
	w.wantWait(group, id, autoscaling.GroupDeleting)
	w.Drive()
	w.wantWait(group, "", autoscaling.GroupDeleted)
}

func TestASingleUseInstanceEndsItsTaskWithoutASuccessor(t *testing.T) {
	w := world{World: controltest.New(), t: t, stage: Delete}
	w.serve("runner", func(req *control.CreateGroupRequest) {
		req.Spec.SingleUse = true
		req.Spec.MaxInstanceLifetime = 24 * time.Hour
	})
	w.wantWait(w.Group("runner").UID, "may have a task", autoscaling.GroupPaused)
}

func TestAStopThatNeverEndsIsGivenUp(t *testing.T) {
	w := world{World: controltest.New(), t: t, stage: Delete}
	w.serve("worker", nil)
	group := w.Group("worker").UID
	w.wantWait(group, "to stop", autoscaling.GroupDeleting)
	w.Advance(5 * time.Minute)
	w.wantWait(group, "", autoscaling.GroupDeleting)
}

func TestAHurryGivesUpJobsAndHooksButNotTheStop(t *testing.T) {
	w := world{World: controltest.New(), t: t, stage: Delete}
	w.serve("db", nil)
	w.serve("hooked", nil)
	w.MustDo(func(tx *fsm.Tx) error {
		_, err := w.Ops.RunJob(tx, control.RunJobRequest{Group: nameOf("db"), Spec: autoscaling.JobSpec{Command: []string{"load"}}})
		return err
	})
	w.MustDo(func(tx *fsm.Tx) error {
		_, err := w.Ops.CreateLifecycleHook(tx, control.CreateChildRequest[autoscaling.LifecycleHook]{
			Parent: nameOf("hooked"), NewMeta: control.NewMeta{ID: "leave"}, Record: autoscaling.LifecycleHook{
				Transition: autoscaling.TransitionTerminating, HeartbeatTimeout: time.Hour, DefaultResult: autoscaling.ResultContinue,
			},
		})
		return err
	})
	w.wantWait(w.Group("db").UID, "job j-", autoscaling.GroupActive)
	w.wantWait(w.Group("hooked").UID, "hook leave", autoscaling.GroupDeleting)
	w.stage = Hurry
	w.wantWait(w.Group("db").UID, "to stop", autoscaling.GroupDeleting)
	w.wantWait(w.Group("hooked").UID, "to stop", autoscaling.GroupDeleting)
}
