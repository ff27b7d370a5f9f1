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

	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/asctl/as/cmd/asctl/client"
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

// lastReadTimeout is how long the read of a verdict may outlast --timeout.
const lastReadTimeout = 5 * time.Second

// future stands for the server's present time, which asctl does not know.
var future = &timestamppb.Timestamp{Seconds: math.MaxUint32}

// readyCheck reads the server's verdict on a group, for all commands that wait for one. It owns their time limits.
type readyCheck struct {
	app   *App
	group string
	goal  Goal
	// start is when the wait began, and outage when the cluster ceased to respond.
	start, outage time.Time
	// deployed is when a refresh or a preDeploy job was last seen. They have time limits of their own.
	deployed time.Time
	// troubled is when the present trouble was first seen, by the server's clock. It is nil without trouble.
	troubled *timestamppb.Timestamp
	// failed is the instance whose launch has failed last, and excused the one that had when excuse was last called.
	failed, excused string
	// last is the newest verdict, which stands until next unless the group's outline changes.
	last    verdict
	next    time.Time
	outline string
}

// verdict is a Readiness as a wait needs it.
type verdict struct {
	*pb.Readiness
	// group is nil while the cluster does not respond.
	group *pb.Group
	ready bool
	// isLate reports that the wait has used up its time.
	isLate bool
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

func (a *App) checkOf(group string, goal Goal) *readyCheck {
	now := a.Now()
	return &readyCheck{app: a, group: group, goal: goal, start: now, deployed: now}
}

func (c *readyCheck) timeout() time.Duration { return cmp.Or(c.app.Flags.Timeout, waitPatience) }

// await polls until the group is ready. follow gets each other verdict, and its error ends the wait.
func (c *readyCheck) await(ctx context.Context, follow func(verdict) error) (verdict, error) {
	for { // follow ends a wait that is late
		v, err := c.poll(ctx)
		if err != nil || v.ready {
			return v, err
		}
		if v.group != nil {
			err = follow(v)
		}
		if err == nil {
			err = client.Sleep(ctx, PollInterval)
		}
		if err != nil {
			return v, err
		}
	}
}

// poll returns the group with its verdict. It outlasts elections and restarts that take longer than a call may.
func (c *readyCheck) poll(ctx context.Context) (verdict, error) {
	isNewWait := c.last.ready
	reading, cancel := c.limitRead(ctx)
	defer cancel()
	v, err := c.readGroup(reading)
	now := c.app.Now()
	if ExitCode(err) == ExitUnavailable {
		if limit := c.app.Flags.Timeout; limit > 0 && now.Sub(c.start) >= limit {
			return v, fmt.Errorf("cannot tell after %s whether group %s is ready: %w", limit, resource.ShortName(c.group), err)
		}
		c.outage = cmp.Or(c.outage, now)
		if now.Sub(c.outage) < outageTimeout {
			return verdict{reason: "waiting for the cluster to respond"}, nil
		}
	}
	c.outage = time.Time{}
	if isNewWait || v.holds("DEPLOYING", "PRE_DEPLOY") {
		c.deployed = now
	}
	since := c.deployed
	if c.app.Flags.Timeout > 0 {
		since = c.start
	}
	v.isLate = now.Sub(since) > c.timeout()
	return v, err
}

// limitRead returns a context that ends with --timeout, but leaves the last read the time to say what is missing.
func (c *readyCheck) limitRead(ctx context.Context) (context.Context, context.CancelFunc) {
	if c.app.Flags.Timeout == 0 {
		return context.WithCancel(ctx)
	}
	left := c.app.Flags.Timeout - c.app.Now().Sub(c.start)
	return context.WithTimeout(ctx, max(left, lastReadTimeout))
}

func (c *readyCheck) readGroup(ctx context.Context) (verdict, error) {
	conn, err := c.app.Connect()
	if err != nil {
		return verdict{}, err
	}
	groups := pb.NewGroupServiceClient(conn)
	g, err := groups.GetGroup(ctx, &pb.GetGroupRequest{Name: c.group})
	if err != nil {
		return verdict{}, err
	}
	v, err := c.judge(ctx, g)
	if err == nil && (v.ready || v.failure != nil) { // its deploy may have ended since it was read
		g, err = groups.GetGroup(ctx, &pb.GetGroupRequest{Name: c.group})
	}
	v.group = g
	return v, err
}

// judge returns the verdict on the group, which was just read.
func (c *readyCheck) judge(ctx context.Context, g *pb.Group) (verdict, error) {
	outline := fmt.Sprint(hasCapacity(g), g.GetRefresh().GetState(), g.GetPreDeployStatus().GetWaitReason())
	start := time.Now()
	if !c.last.ready && outline == c.outline && start.Before(c.next) {
		return c.last, nil
	}
	e, err := c.read(ctx, g)
	c.next = time.Now().Add(min(explainPauseFactor*time.Since(start), maxExplainPause))
	if err != nil {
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
	if err != nil {
		return nil, err
	}
	if e.GetReadiness().GetState() == pb.Readiness_STATE_UNSPECIFIED {
		return nil, fmt.Errorf("%w, and cannot say whether a group is ready: %s", client.ErrOlderNodes, client.HowToUpgrade)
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
		case d.Code != "SHORT" && d.Code != "UNTRIED":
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

func failureOf(d *pb.Readiness_Doubt) error { return errorOfLines(d.Reason, d.Advice, d.Command) }

// stallOf returns the error of a group whose launches fail, or do not happen, for the reason.
func stallOf(v verdict, reason string) error {
	return errorOfLines(describeUnready(v), reason, v.launch.Advice, "to see more: "+resource.CommandOn(v.group.Name, "explain group"))
}

func errorOfLines(lines ...string) error {
	return errors.New(strings.Join(slices.DeleteFunc(lines, func(line string) bool { return line == "" }), "\n  "))
}
