package app

import (
	"context"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/asctl/as/cmd/asctl/resource"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// A server that does not know state level 5 sends neither doubts nor status codes. This file reads its sentences,
// which no longer change.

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
