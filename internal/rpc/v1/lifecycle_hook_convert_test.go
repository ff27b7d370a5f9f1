package v1

import (
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// wantFull checks that a message that shows a record with everything set has
// every field: a field that is added to the API and not converted fails here.
func wantFull(t *testing.T, m proto.Message, except ...protoreflect.Name) {
	t.Helper()
	kind, set := m.ProtoReflect().Descriptor().Name(), map[protoreflect.Name]bool{}
	noteMessageFields(set, "", m.ProtoReflect())
	for _, name := range except {
		if isSet, exists := set[name]; isSet || !exists {
			t.Errorf("%s.%s is set, or is no field", kind, name)
		}
		delete(set, name)
	}
	for name, isSet := range set {
		if !isSet {
			t.Errorf("%s.%s is not shown", kind, name)
		}
	}
}

func TestLifecycleHooksComeBackAsTheyWere(t *testing.T) {
	for _, transition := range []autoscaling.Transition{autoscaling.TransitionLaunching, autoscaling.TransitionTerminating} {
		for _, result := range []autoscaling.HookResult{autoscaling.ResultContinue, autoscaling.ResultAbandon} {
			want := autoscaling.LifecycleHook{
				Meta: autoscaling.Meta{Labels: labels, ExternalNames: labels, DialectFields: labels}, Transition: transition,
				HeartbeatTimeout: 45 * time.Second, DefaultResult: result, NotificationTarget: "ops", Metadata: "m",
				Job: &autoscaling.JobSpec{Command: []string{"save"}}, JobGroup: "tools", NextVersion: true, OptionalInRepair: true,
				Causes: []autoscaling.HookCause{autoscaling.CauseDeploy, autoscaling.CauseOther},
			}
			var got autoscaling.LifecycleHook
			if err := readLifecycleHook(lifecycleHookSpec(&want), webName, &got); err != nil {
				t.Fatal(err)
			}
			if d := cmp.Diff(want, got); d != "" {
				t.Error(d)
			}
		}
	}
	var h autoscaling.LifecycleHook
	err := readLifecycleHook(&pb.LifecycleHook{NotificationTarget: ns + "/notificationTargets/ops"}, webName, &h)
	if err != nil || h.HeartbeatTimeout != time.Hour || h.DefaultResult != autoscaling.ResultAbandon || h.NotificationTarget != "ops" {
		t.Errorf("defaults: %+v %v", h, err)
	}
	if readLifecycleHook(&pb.LifecycleHook{NotificationTarget: "namespaces/other/notificationTargets/ops"}, webName, &h) == nil {
		t.Error("a target of another namespace was taken")
	}
	full := autoscaling.LifecycleHook{
		Meta: autoscaling.Meta{
			UID: "u", ID: "warm", Namespace: "default", Labels: labels, ExternalNames: labels, DialectFields: labels,
			CreateTime: 1, UpdateTime: 2, Revision: 3,
		},
		Transition: autoscaling.TransitionLaunching, HeartbeatTimeout: 1, DefaultResult: autoscaling.ResultAbandon, NotificationTarget: "ops", Metadata: "m",
		OptionalInRepair: true,
	}
	wantFull(t, lifecycleHookMessage(emptyReader, webGroup(), &full), "job", "job_group", "causes", "next_version", "first_version")
}

// webGroup is group web, not in a state.
func webGroup() *autoscaling.Group {
	return &autoscaling.Group{Meta: autoscaling.Meta{UID: "g", ID: "web", Namespace: "default"}}
}

func TestHooksOfAGroupAreReadByIDOrName(t *testing.T) {
	launching := pb.LifecycleHook_LAUNCHING
	hooks, err := declaredHooks([]*pb.LifecycleHook{
		{Name: "warm", Transition: launching, Labels: labels},
		{Name: web + "/lifecycleHooks/drain", Transition: pb.LifecycleHook_TERMINATING},
	}, webName)
	if err != nil || len(hooks) != 2 || hooks[0].ID != "warm" || hooks[0].Labels["a"] != "b" || hooks[1].ID != "drain" ||
		hooks[1].Hook.Transition != autoscaling.TransitionTerminating || hooks[1].Hook.HeartbeatTimeout != time.Hour {
		t.Errorf("%+v %v", hooks, err)
	}
	_, err = declaredHooks([]*pb.LifecycleHook{{Name: "warm"}, {Name: "drain", NotificationTarget: "namespaces/other/notificationTargets/ops"}}, webName)
	if refused, is := err.(*autoscaling.Error); !is || refused.Field != "hooks[1].notification_target" || !strings.HasPrefix(refused.Message, refused.Field+": ") {
		t.Errorf("%v", err)
	}
	for _, name := range []string{"", ns + "/groups/other/lifecycleHooks/x"} {
		if _, err := declaredHooks([]*pb.LifecycleHook{{Name: name, Transition: launching}}, webName); err == nil {
			t.Errorf("%q was taken", name)
		}
	}
}

func TestActionsShowWhatTheNoticeSaid(t *testing.T) {
	a := assess.PendingAction{
		Instance: "i-1", Activity: 7, Transition: autoscaling.TransitionTerminating,
		HookWait: autoscaling.HookWait{
			Token: "t", Hook: "drain", HeartbeatTimeout: time.Minute, DefaultResult: autoscaling.ResultAbandon, StartTime: 1, Deadline: 2,
			LastDeadline: 3, Result: autoscaling.ResultRollback, EndTime: 4, EndedBy: "me", Metadata: "m",
			Job: &autoscaling.WaitJob{Group: "tools", ID: "j-1"},
		},
	}
	m := lifecycleActionMessage(webGroup(), a)
	wantFull(t, m)
	if m.GetInstance() != web+"/instances/i-1" || m.GetHook() != web+"/lifecycleHooks/drain" || m.GetActivity() != web+"/activities/7" ||
		m.GetTransition() != pb.LifecycleHook_TERMINATING || m.GetResult() != pb.LifecycleHook_ROLLBACK || m.GetDefaultResult() != pb.LifecycleHook_ABANDON {
		t.Error(m)
	}
}

func TestInstancesShowEverythingThatIsKnown(t *testing.T) {
	i := &autoscaling.Instance{
		InstanceSpec: &autoscaling.InstanceSpec{
			Zone: "a", Provider: "sim", InstanceType: "big", Weight: 2, Origin: autoscaling.OriginAttached, ImageDigest: "sha256:0a",
		},
		Trouble: &autoscaling.Trouble{UnhealthySince: 3, RemovalDeadline: &autoscaling.RemovalDeadline{Time: 9}},
		ID:      "i-0000000000000000a", State: autoscaling.TerminatingWait, Step: autoscaling.StepHooks, Health: autoscaling.HealthUnhealthy, Host: "h1",
		Activity: 7, Leaving: 8, MachineID: "m", MachineCreateTime: 1, Addresses: []string{"10.0.0.1"}, Protected: true,
		Entrusted: true, Balancers: []autoscaling.BalancerAttachment{{Provider: "edge", Pool: "web", Port: 80}}, CreateTime: 1, StateTime: 2,
		AccessLists: []autoscaling.AccessListAttachment{{Provider: "files", List: "db"}},
		Deadline:    9, StatusReason: note.LaunchWaits("r"), WarmUntil: 4, Timeline: autoscaling.NewTimeline(autoscaling.TimelineEntry{State: autoscaling.Pending},
			autoscaling.TimelineEntry{Step: autoscaling.StepHooks, Time: 1, Message: "m"}),
		Waits:    []autoscaling.HookWait{{Token: "secret", Hook: "drain", StartTime: 1, Deadline: 2, DefaultResult: autoscaling.ResultContinue, Result: autoscaling.ResultAbandon, EndTime: 3, EndedBy: "me"}},
		RunHooks: true, Canary: true, LifetimeUntil: 5, Replaces: "i-0",
		Published: &autoscaling.Published{Endpoints: []autoscaling.Endpoint{{Port: 80, Address: "10.0.0.1:32000"}}, SharedAddress: true},
	}
	i.Waits[0].Job = &autoscaling.WaitJob{Group: "tools", ID: "j-1"}
	m := instanceMessage(emptyReader, webGroup(), i, 0)
	wantFull(t, m, "external_names", "labels", "configuration", "protection_expire_time", "has_protected_task", // it leaves
		"busy", "finishing", "signal_time", "kill_time")
	finishing := *i
	finishing.Step = autoscaling.StepStop
	finishing.Trouble = &autoscaling.Trouble{Finish: &autoscaling.Finish{SignalTime: 1, Limit: time.Hour}}
	shown := instanceMessage(emptyReader, webGroup(), &finishing, 0)
	if !shown.GetFinishing() || shown.GetKillTime().AsTime().Sub(shown.GetSignalTime().AsTime()) != time.Hour {
		t.Errorf("a finishing instance is shown as %v", shown)
	}
	wantFull(t, m.GetWaits()[0])
	staying := *i
	staying.State, staying.Leaving, staying.ProtectedUntil = autoscaling.InService, 0, 6
	if instanceMessage(emptyReader, webGroup(), &staying, 0).GetProtectionExpireTime() == nil {
		t.Error("the end of a protection is not shown")
	}
	staying.Protect(autoscaling.Never)
	staying.ProtectSelf(6)
	staying.Stopped = false
	staying.HostLost = false
	if shown := instanceMessage(emptyReader, webGroup(), &staying, 0); !shown.GetHasProtectedTask() {
		t.Error("a protection without an end hides that of a task")
	}
	if m.GetStep() != "HOOKS" || m.GetReplaces() != web+"/instances/i-0" || m.GetActivity() != web+"/activities/8" || m.GetWaits()[0].GetHook() != web+"/lifecycleHooks/drain" {
		t.Error(m)
	}
	etag := m.GetEtag()
	for name, change := range map[string]func(*autoscaling.Instance){
		"deadline": func(i *autoscaling.Instance) { i.Deadline++ }, "moving": func(i *autoscaling.Instance) { i.Moving = 3 },
		"run_hooks": func(i *autoscaling.Instance) { i.RunHooks = false }, "waits": func(i *autoscaling.Instance) { i.Waits = nil },
	} {
		changed := *i
		change(&changed)
		if instanceEtag(&changed) == etag {
			t.Errorf("the etag stays when %s changes", name)
		}
	}
	for _, s := range []autoscaling.InstanceState{autoscaling.InService, autoscaling.Standby, autoscaling.Warmed, autoscaling.Terminated, autoscaling.Detached} {
		i.State = s
		if m := instanceMessage(emptyReader, webGroup(), i, 0); m.GetDeadline() != nil || m.GetNextStep() != "" {
			t.Errorf("%s is at rest, and has deadline %v, next %q", s, m.GetDeadline(), m.GetNextStep())
		}
	}
}

func TestActivitiesShowEverythingThatIsKnown(t *testing.T) {
	a := &autoscaling.Activity{
		ID: 7, Namespace: "default", GroupID: "web", Kind: autoscaling.Detach, Status: autoscaling.ActivityRejected,
		Trigger: autoscaling.Trigger{Kind: autoscaling.TriggerManual, Source: "s", Rule: "r", Principal: "p", RequestID: "i"},
		Cause:   "c", From: 1, To: 2, Balancers: []autoscaling.BalancerRef{{Provider: "edge", Pool: "web", Port: 80}},
		AccessLists: []autoscaling.AccessListRef{{Provider: "files", List: "db"}},
		Notes:       []note.Note{note.HookJobFailed("h", "i-1", "exit 1"), "n"}, Outcomes: []autoscaling.Outcome{{Instance: "i-0000000000000000a", Direction: autoscaling.DirectionDetach, Status: autoscaling.OutcomeFailed, StartTime: 1, EndTime: 2, Error: "e", Cause: "c"}},
		Reason: autoscaling.WrongState, Message: "m", Repeats: 3, LastTime: 4, StartTime: 1, EndTime: 5, Move: autoscaling.MoveProgress{IsRestore: true},
		Victims:    []autoscaling.Victim{{Instance: "i-1", Why: "the oldest"}},
		Violations: []autoscaling.Violation{{Field: "instances[1]", Message: "i-1 is TERMINATING"}},
		Decision: &autoscaling.Decision{Winner: "cpu", Clamp: "MAX_SIZE", Recommendations: []autoscaling.Recommendation{
			{Rule: "cpu", Value: 1, Load: 2, Forecast: 3, Reserve: 4, Capacity: 5},
		}},
	}
	m := activityMessage(emptyReader, a)
	wantFull(t, m, "external_names", "labels", "configuration", "other_groups", "attachments.balancers.state", "attachments.access_lists.state")
	wantFull(t, m.GetInstances()[0])
	wantFull(t, m.GetVictims()[0])
	if k := m.GetNoteKinds(); len(k) != 2 || k[0].Code != "HOOK_JOB_FAILED" || !k[0].IsWarning || k[1].Code != "" || k[1].IsWarning {
		t.Errorf("the kinds of the notes are %v", k)
	}
	wantFull(t, m.GetViolations()[0])
	if m.GetVictims()[0].GetInstance() != web+"/instances/i-1" || m.GetViolations()[0].GetReason() != "WRONG_STATE" {
		t.Error(m)
	}
	etag := m.GetEtag()
	a.RemovalsCancelled++
	if activityMessage(emptyReader, a).GetEtag() == etag {
		t.Error("the etag stays when a removal is rolled back")
	}
}

func TestReleasedMachinesShowWhereTheyCameFrom(t *testing.T) {
	m := releasedMachineMessage(&autoscaling.Released{
		Provider: "sim", MachineID: "m", Instance: "i-1", Namespace: "default", GroupID: "web", Addresses: []string{"10.0.0.1"}, Time: 1, Activity: 7, MissingSince: 2,
	})
	wantFull(t, m)
	if m.GetInstance() != web+"/instances/i-1" || m.GetGroup() != web || m.GetActivity() != web+"/activities/7" {
		t.Error(m)
	}
}
