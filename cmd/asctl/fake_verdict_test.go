package main

import (
	"cmp"
	"fmt"
	"strings"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/asctl/as/cmd/asctl/resource"
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/explain/readiness"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// judge gives the fake's verdicts by the server's table. It knows the group and the activities that were read last.
type judge struct {
	group      *pb.Group
	activities []*pb.Activity
	// seen has when a doubt, or the end of an instance, first appeared.
	seen map[string]autoscaling.Time
}

// addVerdict completes the explanation that a wait asks for, and leaves other responses as they are.
func (f *fake) addVerdict(request, response proto.Message, err error) (proto.Message, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	switch m := response.(type) {
	case *pb.Group:
		f.judge.group = cmp.Or(m, &pb.Group{})
	case *pb.ListActivitiesResponse:
		f.judge.activities = m.GetActivities()
	}
	r, _ := request.(*pb.ExplainGroupRequest)
	e, _ := response.(*pb.Explanation)
	hasFailed := err != nil && status.Code(err) != codes.Unimplemented
	if r.GetGraceStartTime() == nil || hasFailed || e.GetReadiness().GetState() != pb.Readiness_STATE_UNSPECIFIED {
		return response, err
	}
	return f.judge.explain(r, e), nil
}

func (j *judge) explain(r *pb.ExplainGroupRequest, e *pb.Explanation) *pb.Explanation {
	moment := cmp.Or(e.GetTime(), timestamppb.Now())
	present := autoscaling.Time(moment.AsTime().UnixMicro())
	facts := j.facts()
	sent := e.GetReadiness().GetDoubts()
	if facts.Shortage != nil {
		sent = append(sent, &pb.Readiness_Doubt{Code: "SHORT"})
	}
	q := readiness.Request{Demand: readiness.Demand(r.Demand), IsApplied: r.Applied}
	q.GraceStart = min(present, autoscaling.Time(r.GraceStartTime.AsTime().UnixMicro()))
	v := readiness.Judge(facts, j.date(sent, present), q, present)
	m := &pb.Readiness{State: pb.Readiness_State(v.State), Usable: v.IsUsable}
	for _, d := range v.Doubts {
		doubt := &pb.Readiness_Doubt{
			Code: string(d.Code), Reason: d.Reason, Advice: d.Advice, Command: d.Command,
			Instance: string(d.Instance), State: pb.Readiness_State(d.State),
		}
		if d.Grace > 0 {
			doubt.GraceTime = durationpb.New(d.Grace)
		}
		m.Doubts = append(m.Doubts, doubt)
	}
	return &pb.Explanation{Time: moment, Readiness: m}
}

func (j *judge) date(sent []*pb.Readiness_Doubt, present autoscaling.Time) (doubts []readiness.Doubt) {
	before := j.seen
	j.seen = map[string]autoscaling.Time{}
	firstSeen := func(key string) autoscaling.Time {
		j.seen[key] = cmp.Or(before[key], present)
		return j.seen[key]
	}
	for _, m := range sent {
		d := readiness.Doubt{Code: readiness.Code(m.Code), Reason: m.Reason, Advice: m.Advice, Command: m.Command, Since: firstSeen(m.Code)}
		if m.Instance != "" {
			d.LastEnd = firstSeen(m.Instance)
		}
		doubts = append(doubts, d)
	}
	return doubts
}

func (j *judge) facts() readiness.Group {
	g := j.group
	facts := readiness.Group{
		State: autoscaling.GroupState(g.State.String()), HasMaxOfZero: g.MaxSize != nil && g.GetMaxSize() == 0, Deploy: deployOf(g),
		Command: func(words string, rest ...string) string { return resource.CommandOn(g.Name, words, rest...) },
	}
	if g.Counts != nil && max(g.Counts.GetInService(), g.Counts.GetCounted())-g.Counts.GetUnhealthy() < g.GetDesiredCapacity() {
		facts.Shortage = &readiness.Shortage{}
	}
	for _, p := range g.SuspendedProcesses {
		facts.Suspended = append(facts.Suspended, autoscaling.Process(p.String()))
	}
	for _, c := range g.Conditions {
		if c.Status == pb.Condition_TRUE {
			condition := autoscaling.Condition{Type: autoscaling.ConditionType(c.Type), Reason: c.Reason, Message: note.Note(c.Message)}
			facts.Conditions = append(facts.Conditions, condition)
		}
	}
	if len(j.activities) > 0 && facts.Shortage != nil {
		newest := j.activities[0]
		facts.Shortage.IsLaunching = newest.Status == pb.Activity_IN_PROGRESS
		if newest.Status == pb.Activity_FAILED {
			facts.Shortage.Failure = &readiness.Doubt{Reason: newest.Message, Instance: autoscaling.InstanceID(newest.Name)}
		}
	}
	return facts
}

func deployOf(g *pb.Group) readiness.Deploy {
	job := g.PreDeployStatus
	d := readiness.Deploy{IsTask: g.Rollout.GetPreDeploy().GetOwnCommand() && g.GetDesiredCapacity() == 0}
	switch f := g.Refresh; {
	case resource.RefreshRuns(f):
		d.Stage = readiness.Deploying
		d.Reason = cmp.Or(job.GetWaitReason(), strings.TrimSuffix(fmt.Sprintf("refresh %d is %s: %s", f.Id, f.State, f.Message), ": "))
	case job.GetWaitReason() != "":
		d.Stage = readiness.PreDeploy
		d.Reason = job.GetWaitReason()
	case job.GetFailure() != "":
		d.Stage = readiness.PreDeployFailed
		d.Reason = job.GetFailure()
	}
	runsJobAlone := job.GetWaitReason() != "" && g.Counts.GetTotal() == 0
	switch {
	case d.Stage == readiness.Deploying && !runsJobAlone:
		d.Needs = []autoscaling.Process{autoscaling.ProcessLaunch, autoscaling.ProcessRefresh, autoscaling.ProcessTerminate}
	case d.Stage == readiness.Deploying, d.IsTask && job.GetJob() == "":
		d.Needs = []autoscaling.Process{autoscaling.ProcessLaunch}
	}
	return d
}
