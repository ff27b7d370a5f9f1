package app

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/asctl/as/cmd/asctl/resource"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// Goal is what a command asks of a group. The fields are those of ExplainGroupRequest.
type Goal struct {
	// Demand follows from the group if it is unset.
	Demand  pb.Readiness_Demand
	Size    int32
	Applied bool
	Rule    string
}

// An explanation reads all instances of a group. So a wait pauses for a multiple of the time that the last one took.
const (
	explainPauseFactor = 10
	maxExplainPause    = 5 * time.Second
)

// future stands for the server's present time, which asctl does not know.
var future = &timestamppb.Timestamp{Seconds: math.MaxUint32}

// readyCheck reads the server's verdict on a group, for all commands that wait for one.
type readyCheck struct {
	app  *App
	goal Goal
	// troubled is when the present trouble was first seen, by the server's clock. It is nil without trouble.
	troubled *timestamppb.Timestamp
	// failed is the instance whose launch has failed last, and excused the one that had when excuse was last called.
	failed, excused string
	// last is the newest verdict, which stands until next unless the group's outline changes.
	last    verdict
	next    time.Time
	outline string
	older   olderServer
}

// verdict is a Readiness as a wait needs it.
type verdict struct {
	*pb.Readiness
	ready bool
	// isTroubled reports a doubt that ends in a failure if it lasts.
	isTroubled bool
	// reason is what the group waits for, apart from launches. It may be empty.
	reason string
	// launch says why missing instances do not come, and failure why the group will not be ready. Both may be nil.
	launch, failure *pb.Readiness_Doubt
	warnings        []string
}

// holds reports whether a doubt with one of the codes keeps the group from being ready.
func (v verdict) holds(codes ...string) bool {
	return slices.ContainsFunc(v.GetDoubts(), func(d *pb.Readiness_Doubt) bool {
		return d.State != pb.Readiness_READY && slices.Contains(codes, d.Code)
	})
}

var launchCodes = []string{"LAUNCH_WAITS", "LAUNCH_FAILED", "LAUNCH_BLOCKED", "LAUNCH_DELAYED", "STALLED"}

// judge returns the verdict on the group, which was just read.
func (c *readyCheck) judge(ctx context.Context, g *pb.Group) (verdict, error) {
	outline := fmt.Sprint(hasCapacity(g), g.GetRefresh().GetState(), g.GetPreDeployStatus().GetWaitReason())
	start := time.Now()
	if !c.last.ready && outline == c.outline && start.Before(c.next) {
		return c.last, nil
	}
	e, err := c.read(ctx, g)
	c.next = time.Now().Add(min(explainPauseFactor*time.Since(start), maxExplainPause))
	switch {
	case ctx.Err() != nil, ExitCode(err) == ExitUnavailable: // the next read of the group deals with both
		return verdict{reason: "waiting for the cluster to respond"}, nil //nolint:nilerr // see above
	case err != nil:
		return verdict{}, err
	}
	v := c.sort(e)
	if c.last.holds("STARTING") { // the relays get a port just after it has opened, so a start ends one check later
		v.ready = false
		v.Usable = false
	}
	c.last = v
	c.outline = outline
	return v, nil
}

// read returns an explanation that has a verdict.
func (c *readyCheck) read(ctx context.Context, g *pb.Group) (*pb.Explanation, error) {
	request := &pb.ExplainGroupRequest{
		Name: g.Name, Demand: c.goal.Demand, Size: c.goal.Size, Applied: c.goal.Applied, Rule: c.goal.Rule,
		GraceStartTime: cmp.Or(c.troubled, future),
	}
	e, err := pb.NewDecisionServiceClient(c.app.conn).ExplainGroup(ctx, request)
	if err != nil && status.Code(err) != codes.Unimplemented {
		return nil, err
	}
	if e.GetReadiness().GetState() == pb.Readiness_STATE_UNSPECIFIED {
		return c.older.judge(ctx, c.app, g, request, e)
	}
	return e, nil
}

// sort files the doubts by what a wait prints of them.
func (c *readyCheck) sort(e *pb.Explanation) verdict {
	v := verdict{Readiness: e.Readiness, ready: e.Readiness.State == pb.Readiness_READY}
	hasGrace := false
	for _, d := range v.Doubts {
		hasGrace = hasGrace || d.GraceTime != nil
		switch {
		case d.State == pb.Readiness_READY && d.Reason != "":
			v.warnings = append(v.warnings, d.Reason)
		case slices.Contains(launchCodes, d.Code):
			v.launch = d
			c.failed = cmp.Or(d.Instance, c.failed)
		case d.Code != "SHORT":
			v.reason = cmp.Or(v.reason, d.Reason)
		}
		v.isTroubled = v.isTroubled || d.GraceTime != nil && d.Code != "HOST_LATE"
		awaitsAttempt := d == v.launch && d.Instance != "" && d.Instance == c.excused
		if d.State == pb.Readiness_FAILED && !awaitsAttempt {
			v.failure = cmp.Or(v.failure, d)
		}
	}
	c.troubled = cmp.Or(c.troubled, e.Time)
	if !hasGrace {
		c.troubled = nil
	}
	return v
}

// excuse gives failing launches and loops their time again, and reports whether there are any.
func (c *readyCheck) excuse() bool {
	if !c.last.holds("LAUNCH_FAILED", "CRASH_LOOP") {
		return false
	}
	c.excused = c.failed
	c.troubled = nil
	return true
}

func failureOf(d *pb.Readiness_Doubt) error { return errorOfLines(d.Reason, d.Advice, d.Command) }

// stallOf returns the error of a group whose launches fail, or do not happen, for the reason.
func stallOf(g *pb.Group, v verdict, reason string) error {
	return errorOfLines(describeUnready(g, v), reason, v.launch.Advice, "to see more: "+resource.CommandOn(g.Name, "explain group"))
}

func errorOfLines(lines ...string) error {
	return errors.New(strings.Join(slices.DeleteFunc(lines, func(line string) bool { return line == "" }), "\n  "))
}
