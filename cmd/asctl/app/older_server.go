package app

import (
	"cmp"
	"context"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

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

// A server that does not know state level 7 sends no verdict, so this file gives it, by the server's table. One that does not
// know level 5 sends neither doubts nor status codes. This file reads its sentences, which no longer change.

// olderServer is what a wait remembers of such a server.
type olderServer struct {
	// seen has when the wait first saw what the server sends no time for.
	seen map[string]autoscaling.Time
	// needsNoAnswer reports that a worker has answered its busy check, or that none has to.
	needsNoAnswer bool
}

// judge returns an explanation with the verdict that the request asks for. e is the server's, or nil.
func (o *olderServer) judge(
	ctx context.Context, a *App, g *pb.Group, r *pb.ExplainGroupRequest, e *pb.Explanation,
) (*pb.Explanation, error) {
	var err error
	sent := e.GetReadiness().GetDoubts()
	if e != nil && e.Readiness == nil && r.Demand > pb.Readiness_VOLUMES {
		sent, err = a.doubtsOfOlderServer(ctx, g, e)
	}
	sources, sourceErr := a.pollSource(ctx, r)
	unanswered, checkErr := o.askWorkers(ctx, a, g, r)
	facts := factsOf(g, sent)
	if facts.IsShort {
		sent = append(sent, &pb.Readiness_Doubt{Code: "SHORT"})
		err = cmp.Or(err, a.addLaunches(ctx, g, &facts))
	}
	at := cmp.Or(e.GetTime(), timestamppb.Now())
	now := autoscaling.Time(at.AsTime().UnixMicro())
	q := readiness.Request{Demand: readiness.Demand(r.Demand), IsApplied: r.Applied}
	q.GraceStart = min(now, autoscaling.Time(r.GraceStartTime.AsTime().UnixMicro()))
	v := readiness.Judge(facts, slices.Concat(o.date(sent, now), sources, unanswered), q, now)
	m := &pb.Readiness{State: pb.Readiness_State(v.State), Usable: v.IsUsable}
	for _, d := range v.Doubts {
		doubt := &pb.Readiness_Doubt{
			Code: d.Code, Reason: d.Reason, Advice: d.Advice, Command: d.Command, Instance: string(d.Instance), State: pb.Readiness_State(d.State),
		}
		if d.Grace > 0 {
			doubt.GraceTime = durationpb.New(d.Grace)
		}
		m.Doubts = append(m.Doubts, doubt)
	}
	return &pb.Explanation{Time: at, Readiness: m}, cmp.Or(err, sourceErr, checkErr)
}

// date gives each doubt, and the last end of a loop, the time at which it was first seen.
func (o *olderServer) date(sent []*pb.Readiness_Doubt, now autoscaling.Time) (doubts []readiness.Doubt) {
	before := o.seen
	o.seen = map[string]autoscaling.Time{}
	firstSeen := func(key string) autoscaling.Time {
		o.seen[key] = cmp.Or(before[key], now)
		return o.seen[key]
	}
	for _, m := range sent {
		d := readiness.Doubt{Code: m.Code, Reason: m.Reason, Advice: m.Advice, Command: m.Command, Since: firstSeen(m.Code)}
		if m.Instance != "" {
			d.LastEnd = firstSeen(m.Instance)
		}
		doubts = append(doubts, d)
	}
	return doubts
}

func factsOf(g *pb.Group, sent []*pb.Readiness_Doubt) readiness.Group {
	job := g.PreDeployStatus
	facts := readiness.Group{
		State: autoscaling.GroupState(g.State.String()), JobWait: job.GetWaitReason(), JobFailure: job.GetFailure(),
		IsTask: g.Rollout.GetPreDeploy().GetOwnCommand() && g.GetDesiredCapacity() == 0, HasRunJob: job.GetJob() != "",
		IsEmpty: g.Counts.GetTotal() == 0, HasMaxOfZero: g.MaxSize != nil && g.GetMaxSize() == 0,
		IsShort: !hasCapacity(g) || slices.ContainsFunc(sent, func(d *pb.Readiness_Doubt) bool { return d.Code == "SHORT" }),
		Command: func(words string, rest ...string) string { return resource.CommandOn(g.Name, words, rest...) },
	}
	if f := g.Refresh; resource.RefreshRuns(f) {
		facts.Refresh = strings.TrimSuffix(fmt.Sprintf("refresh %d is %s: %s", f.Id, f.State, f.Message), ": ")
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
	return facts
}

// addLaunches reads from the newest activities whether launches are under way, and whether the last one has failed.
func (a *App) addLaunches(ctx context.Context, g *pb.Group, facts *readiness.Group) error {
	query := resource.Query{Parent: g.Name, Filter: "status != REJECTED"}
	_, items, err := resource.Activities.List(ctx, a.conn, query, activitiesFollowed)
	hasNewInstance := g.Counts.GetInitial()+g.Counts.GetPending()+g.Counts.GetWaiting() > 0
	for _, m := range slices.Backward(items) {
		switch activity := m.(*pb.Activity); {
		case activity.Kind == pb.Activity_WARM_POOL:
		case activity.Status == pb.Activity_IN_PROGRESS:
			lingers := !hasNewInstance && (mayLinger(activity, g) || a.onlyAwaitsTasks(ctx, g, activity))
			facts.Launches = facts.Launches || !lingers
		case activity.Status == pb.Activity_FAILED:
			reason := cmp.Or(activity.Message, outcome(activity).Error())
			facts.Failure = &readiness.Doubt{Reason: reason, Instance: autoscaling.InstanceID(activity.Name)}
		default:
			facts.Failure = nil
		}
	}
	return err
}

// pollSource tests the source that the request's rule reads. One in the nodes' settings cannot be tested.
func (a *App) pollSource(ctx context.Context, r *pb.ExplainGroupRequest) ([]readiness.Doubt, error) {
	if r.Rule == "" {
		return nil, nil
	}
	rule, err := pb.NewRuleServiceClient(a.conn).GetRule(ctx, &pb.GetRuleRequest{Name: r.Name + "/rules/" + r.Rule})
	if err != nil || !rule.GetEnabled() || rule.Mode == pb.Rule_OBSERVE {
		return nil, err
	}
	namespace, _ := resource.SplitName(r.Name)
	metric := cmp.Or(rule.GetLoad().GetMetric(), rule.GetTargetTracking().GetMetric())
	request := &pb.TestMetricSourceRequest{Name: namespace + "/metricSources/" + metric.GetSource(), Query: metric.GetQuery()}
	poll, err := pb.NewMetricSourceServiceClient(a.conn).TestMetricSource(ctx, request)
	switch {
	case ExitCode(err) == ExitNotFound, status.Code(err) == codes.Unimplemented:
		return nil, nil
	case poll.GetFailure() == "":
		return nil, err
	}
	return []readiness.Doubt{readiness.SourceDoubt(r.Rule, metric.GetSource(), poll.Failure)}, nil
}

// askWorkers returns a doubt while the workers of a group with a load rule are in service, and none has answered.
func (o *olderServer) askWorkers(ctx context.Context, a *App, g *pb.Group, r *pb.ExplainGroupRequest) ([]readiness.Doubt, error) {
	isAsked := g.BusyCheck != nil && g.BusyCheck.GetMetric() == "" && !g.GetSingleUse()
	if o.needsNoAnswer || !isAsked || r.Demand != pb.Readiness_VERSION || resource.RefreshRuns(g.Refresh) {
		return nil, nil
	}
	_, rules, err := resource.Rules.List(ctx, a.conn, resource.Query{Parent: g.Name}, 0)
	o.needsNoAnswer = err == nil && !slices.ContainsFunc(rules, func(m proto.Message) bool { return m.(*pb.Rule).GetLoad() != nil })
	if err != nil || o.needsNoAnswer {
		return nil, err
	}
	answers, err := pb.NewInstanceServiceClient(a.conn).CheckBusy(ctx, &pb.CheckBusyRequest{Parent: g.Name})
	var doubts []readiness.Doubt
	for _, i := range answers.GetInstances() {
		switch state := i.Busy.GetState(); {
		case i.State != pb.Instance_IN_SERVICE:
		case state == pb.BusyAnswer_BUSY, state == pb.BusyAnswer_IDLE:
			o.needsNoAnswer = true
			return nil, nil
		default:
			doubts = []readiness.Doubt{readiness.AnswerDoubt(i.Busy.GetMessage(), resource.CommandOn(g.Name, "instance list", "--check-busy"))}
		}
	}
	return doubts, err
}

// kindOfNote returns the kind of the activity's nth note, as far as a wait needs it.
func kindOfNote(activity *pb.Activity, n int) *pb.Activity_NoteKind {
	switch {
	case n < len(activity.NoteKinds):
		return activity.NoteKinds[n]
	case strings.HasPrefix(activity.Notes[n], "the job of hook "):
		return &pb.Activity_NoteKind{Code: "HOOK_JOB_FAILED", IsWarning: true}
	}
	return &pb.Activity_NoteKind{IsWarning: strings.HasPrefix(activity.Notes[n], "warning: ")}
}

var silentHost = regexp.MustCompile(`^Host (\S+) does not respond, and has `)

// statusCode returns the code of the instance's status reason, as far as a wait needs it.
func statusCode(i *pb.Instance) string {
	switch {
	case i.StatusCode != "":
		return i.StatusCode
	case strings.HasPrefix(i.StatusReason, "waiting: "):
		return "LAUNCH_WAITS"
	case strings.Contains(i.StatusReason, "has to stay up for"):
		return "MUST_STAY_UP"
	}
	return ""
}

// doubtsOfOlderServer finds silent hosts, crash loops, closed ports and outdated instances.
func (a *App) doubtsOfOlderServer(ctx context.Context, g *pb.Group, e *pb.Explanation) ([]*pb.Readiness_Doubt, error) {
	doubts, err := a.silentHostsIn(ctx, g, e)
	if err != nil {
		return nil, err
	}
	namespace, id := resource.SplitName(g.Name)
	found, err := pb.NewDecisionServiceClient(a.conn).ListFindings(ctx, &pb.ListFindingsRequest{Parent: namespace, Group: id})
	if err != nil {
		return nil, err
	}
	for _, f := range found.Findings {
		if f.Kind == "INSTANCES_CRASHING" && f.Severity == pb.Finding_ERROR && g.GetDesiredCapacity() > 0 {
			doubts = append(doubts, &pb.Readiness_Doubt{Code: f.Kind, Reason: f.Cause, Advice: f.Advice, Command: f.Command})
		}
	}
	if a.awaitsFirstPort(ctx, g, e) {
		doubts = append(doubts, &pb.Readiness_Doubt{Code: "STARTING"})
	}
	// Before the first refresh, the count includes versions with the same content.
	hasNotChanged := g.Refresh == nil && g.Rollout.GetOnChange() == pb.Rollout_REFRESH
	if n := g.Counts.GetOutdated(); n > 0 && !hasNotChanged && !resource.RefreshRuns(g.Refresh) {
		doubts = append(doubts, &pb.Readiness_Doubt{
			Code: "OUTDATED", Reason: fmt.Sprintf("an earlier version runs on %d of its instances", n),
			Advice:  "end their protection or standby, if any, and replace them",
			Command: resource.CommandOn(g.Name, "group refresh", "--wait"),
		})
	}
	return doubts, nil
}

// awaitsFirstPort reports whether the group has just entered service, and its names lead to no port yet.
func (a *App) awaitsFirstPort(ctx context.Context, g *pb.Group, e *pb.Explanation) bool {
	const portTime = 15 * time.Second
	isClosed := func(s *pb.Statement) bool { return strings.Contains(s.Text, "because no instance listens on") }
	if !slices.ContainsFunc(e.Statements, isClosed) {
		return false
	}
	query := resource.Query{Parent: g.Name, Filter: "state = IN_SERVICE"}
	_, items, _ := resource.Instances.List(ctx, a.conn, query, 1) // the wait is not worth a failure
	return len(items) > 0 && e.Time.AsTime().Sub(items[0].(*pb.Instance).UpdateTime.AsTime()) < portTime
}

// silentHostsIn returns the silent hosts of the explanation, unless the others have the desired capacity.
func (a *App) silentHostsIn(ctx context.Context, g *pb.Group, e *pb.Explanation) ([]*pb.Readiness_Doubt, error) {
	var doubts []*pb.Readiness_Doubt
	serving := int(g.Counts.GetInService())
	for n, s := range e.Statements {
		host := silentHost.FindStringSubmatch(s.Text)
		if host == nil || n+1 == len(e.Statements) {
			continue
		}
		query := resource.Query{Parent: g.Name, Filter: fmt.Sprintf("state = IN_SERVICE AND host = %q", host[1])}
		response, _, err := resource.Instances.List(ctx, a.conn, query, 1)
		if err != nil {
			return nil, err
		}
		there := resource.TotalSize(response)
		serving -= there
		recovery := e.Statements[n+1].Text
		d := &pb.Readiness_Doubt{Code: "HOST_SILENT", Reason: s.Text + " " + recovery, Advice: e.Advice, Command: e.Command}
		if strings.HasSuffix(recovery, "without you.") {
			d.Code = "HOST_NEEDED"
		} else if there == 0 {
			continue
		}
		doubts = append(doubts, d)
	}
	if serving >= int(g.GetDesiredCapacity()) {
		return nil, nil
	}
	return doubts, nil
}
