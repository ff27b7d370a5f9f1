package v1

import (
	"context"
	"fmt"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/core/outcome"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/rpc"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

const (
	maxCheckedInstances = 1000
	// checkBusyTimeout is a little more than one check may take.
	checkBusyTimeout = 35 * time.Second
)

// BusyChecks has the answers of instances to their busy checks, on the leader.
type BusyChecks interface {
	// BusyAnswer returns the last answer, and asks nothing.
	BusyAnswer(*autoscaling.Instance) autoscaling.BusyAnswer
	// Progress returns what the leader has seen of the group's load and workers.
	Progress(group autoscaling.UID) autoscaling.Progress
	// Failures returns what the requests and tasks of the group's instances say.
	Failures(group autoscaling.UID) outcome.Report
	// CheckBusy returns when the instances have answered anew, or when the context ends.
	CheckBusy(context.Context, []*autoscaling.Instance)
	// Signals reports whether the compute provider can send a stop signal without a kill.
	Signals(provider string) bool
}

func (s instanceService) CheckBusy(ctx context.Context, req *pb.CheckBusyRequest) (*pb.CheckBusyResponse, error) {
	v, err := s.server.View(ctx, pb.Consistency_CONSISTENCY_UNSPECIFIED)
	if err != nil {
		return nil, err
	}
	g, err := control.FindGroup(v.Reader, groupName(req.GetParent()))
	if err != nil {
		return nil, err
	}
	if !hasBusyCheck(v.Reader, g) {
		return nil, autoscaling.Errorf(autoscaling.WrongState, "group %s has no busy_check", g.ID)
	}
	return &pb.CheckBusyResponse{Instances: convertAll(s.checkBusy(ctx, g), func(i *autoscaling.Instance) *pb.Instance {
		return s.withAnswer(instanceMessage(v.Reader, g, i, s.node.Now()), g, i)
	})}, nil
}

// hasBusyCheck also holds while an instance is left from before the check's removal, and may finish its task.
func hasBusyCheck(r fsm.Reader, g *autoscaling.Group) bool {
	if g.BusyCheck != nil || r.Counts(g.UID).Usage.Finishing > 0 {
		return true
	}
	if len(g.Kept) == 0 {
		return false
	}
	for i := range r.Instances(g.UID) {
		if g.BusyCheckOf(i) != nil {
			return true
		}
	}
	return false
}

// checkBusy asks the running instances of the group, which may be nil, and returns them. It leaves the call time to respond.
func (a *api) checkBusy(ctx context.Context, g *autoscaling.Group) (asked []*autoscaling.Instance) {
	if g == nil || a.busy == nil || !hasBusyCheck(a.node.View().Reader, g) {
		return nil
	}
	for i := range a.node.View().Instances(g.UID) {
		if i.MachineRunning && g.BusyCheckOf(i) != nil && len(asked) < maxCheckedInstances {
			asked = append(asked, i)
		}
	}
	timeout := checkBusyTimeout
	if deadline, ok := ctx.Deadline(); ok {
		timeout = min(timeout, time.Until(deadline)*4/5)
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	a.busy.CheckBusy(ctx, asked)
	return asked
}

func (a *api) lastAnswer(i *autoscaling.Instance) autoscaling.BusyAnswer {
	if a.busy == nil {
		return autoscaling.BusyAnswer{}
	}
	return a.busy.BusyAnswer(i)
}

func (a *api) progress(group autoscaling.UID) autoscaling.Progress {
	if a.busy == nil {
		return autoscaling.Progress{}
	}
	return a.busy.Progress(group)
}

func (a *api) failures(group autoscaling.UID) outcome.Report {
	if a.busy == nil {
		return outcome.Report{}
	}
	return a.busy.Failures(group)
}

// withAnswer adds the instance's last answer to its message.
func (a *api) withAnswer(m *pb.Instance, g *autoscaling.Group, i *autoscaling.Instance) *pb.Instance {
	if g.BusyCheckOf(i) == nil {
		return m
	}
	if answer := a.lastAnswer(i); answer.State != "" {
		m.Busy = &pb.BusyAnswer{
			State:     enum[pb.BusyAnswer_State](pb.BusyAnswer_State_value, string(answer.State)),
			CheckTime: timestamp(answer.Time), StartTime: timestamp(answer.Since), Message: answer.Message,
		}
	}
	return m
}

// warnOfSignal warns if the group's instances cannot be told to stop taking tasks.
func (a *api) warnOfSignal(ctx context.Context, g *autoscaling.Group) {
	v, _ := assess.NamedVersion(a.node.View().Reader, g)
	if g.BusyCheck == nil || v == nil || a.busy == nil || a.busy.Signals(v.Template.Provider) {
		return
	}
	rpc.Warn(ctx, fmt.Sprintf("group %s: provider %s cannot send a stop signal without a kill, so an instance that must go keeps "+
		"taking tasks until it is idle or maxBusyTime has passed, and then has only its stopTimeout", g.ID, v.Template.Provider))
}
