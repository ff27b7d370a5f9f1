package v1

import (
	"testing"

	"github.com/google/go-cmp/cmp"
	"google.golang.org/protobuf/testing/protocmp"

	"github.com/asctl/as/internal/autoscaling"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

func TestActivitiesShowHowFarTheyAre(t *testing.T) {
	a := &autoscaling.Activity{
		ID: 7, Namespace: "default", GroupID: "web", Status: autoscaling.ActivityInProgress, Launches: 4, LaunchesDone: 1, LaunchesFailed: 1,
		Trigger: autoscaling.Trigger{Kind: autoscaling.TriggerAlarm, Source: "s", Rule: "r", Principal: "p", RequestID: "q"},
	}
	m := activitySummary(emptyReader, a)
	if m.GetProgressPercent() != 50 || m.GetCount() != 4 || m.Repeats != nil || m.GetName() != web+"/activities/7" {
		t.Error(m)
	}
	want := &pb.Activity_Trigger{Kind: pb.Activity_Trigger_ALARM, Source: "s", Rule: "r", Principal: "p", RequestId: "q"}
	if d := cmp.Diff(want, m.GetTrigger(), protocmp.Transform()); d != "" {
		t.Error(d)
	}
	waiting := *a
	waiting.LaunchesDone = 3
	if n := activitySummary(emptyReader, &waiting).GetProgressPercent(); n != 99 {
		t.Errorf("an activity that still runs is done to %d%%", n)
	}
	refused := *a
	refused.Status = autoscaling.ActivityRejected
	if n := activitySummary(emptyReader, &refused).GetProgressPercent(); n != 0 {
		t.Errorf("a refused request is done to %d%%", n)
	}
	ended := *a
	ended.Status = autoscaling.ActivityPartial
	ended.Outcomes = []autoscaling.Outcome{
		{Instance: "i-00000000000000001", Direction: autoscaling.DirectionLaunch, Status: autoscaling.OutcomeSuccessful, StartTime: 1, EndTime: 2},
		{Instance: "i-00000000000000002", Direction: autoscaling.DirectionTerminate, Status: autoscaling.OutcomeFailed, Error: "no room"},
	}
	m = activityMessage(emptyReader, &ended)
	if m.GetProgressPercent() != 100 || len(m.GetInstances()) != 2 || m.GetInstances()[1].GetError() != "no room" ||
		m.GetInstances()[0].GetStatus() != pb.Activity_SUCCESSFUL || m.GetInstances()[1].GetDirection() != pb.Activity_InstanceEntry_TERMINATE {
		t.Error(m)
	}
	if m.GetEtag() == activitySummary(emptyReader, a).GetEtag() {
		t.Error("the etag stayed")
	}
}

func TestOutcomesSoFar(t *testing.T) {
	spec := new(autoscaling.InstanceSpec)
	const id = 7
	for _, c := range []struct {
		instance  autoscaling.Instance
		direction autoscaling.Direction
		status    autoscaling.OutcomeStatus
	}{
		{autoscaling.Instance{InstanceSpec: spec, Activity: id, State: autoscaling.Pending}, autoscaling.DirectionLaunch, autoscaling.OutcomeInProgress},
		{autoscaling.Instance{InstanceSpec: spec, Activity: id, State: autoscaling.InService, Served: true}, autoscaling.DirectionLaunch, autoscaling.OutcomeSuccessful},
		{autoscaling.Instance{InstanceSpec: spec, Activity: id, State: autoscaling.Terminating, Served: true, Leaving: 9}, autoscaling.DirectionLaunch, autoscaling.OutcomeSuccessful},
		{autoscaling.Instance{InstanceSpec: spec, Trouble: &autoscaling.Trouble{Failure: "x"}, Activity: id, State: autoscaling.TerminatingProceed}, autoscaling.DirectionLaunch, autoscaling.OutcomeFailed},
		{autoscaling.Instance{InstanceSpec: spec, Activity: id, State: autoscaling.Terminated}, autoscaling.DirectionLaunch, autoscaling.OutcomeCancelled},
		{autoscaling.Instance{InstanceSpec: spec, Activity: 1, Leaving: id, State: autoscaling.Terminating}, autoscaling.DirectionTerminate, autoscaling.OutcomeInProgress},
		{autoscaling.Instance{InstanceSpec: spec, Activity: 1, Leaving: id, State: autoscaling.Terminated}, autoscaling.DirectionTerminate, autoscaling.OutcomeSuccessful},
	} {
		o, ok := outcomeSoFar(&autoscaling.Activity{ID: id}, &c.instance)
		if !ok || o.Direction != c.direction || o.Status != c.status {
			t.Errorf("%+v: %v %+v", c.instance, ok, o)
		}
	}
	if _, ok := outcomeSoFar(&autoscaling.Activity{ID: id}, &autoscaling.Instance{InstanceSpec: spec, Activity: 1, Leaving: 2}); ok {
		t.Error("it has no part in it")
	}
}
