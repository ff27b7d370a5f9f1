package app

import (
	"cmp"
	"context"
	"fmt"
	"math"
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

// Readiness follows the server's verdict on a group, for all commands that wait for one. It owns their time limits.
type Readiness struct {
	app   *App
	group string
	goal  Goal
	// start is when the wait began, and outage when the cluster ceased to respond.
	start, outage time.Time
	// deployed is when a refresh or a preDeploy job was last seen. They have time limits of their own.
	deployed time.Time
	// troubled is when the present trouble was first seen, by the server's clock. It is nil without trouble.
	troubled   *timestamppb.Timestamp
	hasStalled bool
	// failed is the instance whose launch has failed last, and excused the one that had when Excuse was last called.
	failed, excused string
	// last is the newest verdict, which stands until next unless the group's outline changes.
	last    verdict
	next    time.Time
	outline string

	warnings *warnings
	// job is the last preDeploy job that was seen unfinished, and told identifies the reason that was printed last.
	job, told string
}

// FollowReadiness follows the group with the full name until others can use it and, with --wait, it runs only the version
// that it names. No check blocks, so that one loop can follow several groups.
func (a *App) FollowReadiness(group string) *Readiness {
	goal := Goal{Demand: pb.Readiness_NAMES, Applied: true}
	if a.Flags.Wait {
		goal.Demand = pb.Readiness_VERSION
	}
	return a.follow(group, goal)
}

func (a *App) follow(group string, goal Goal) *Readiness {
	now := a.Now()
	return &Readiness{app: a, group: group, goal: goal, start: now, deployed: now, warnings: a.warningsOf(group)}
}

// AskFor says that the command has set the group's size, so that its minimum will not do.
func (r *Readiness) AskFor(size int32) { r.goal.Size = size }

// HasStalled reports whether the group has had trouble of its own at some time of the wait, such as a failed launch.
func (r *Readiness) HasStalled() bool { return r.hasStalled }

// Excuse disregards the failed launches until now, since something that they may need was not there yet. The group
// gets its time again, and at least one more attempt.
func (r *Readiness) Excuse() {
	if r.last.holds("LAUNCH_FAILED", "CRASH_LOOP", "UNANSWERED") {
		r.excused = r.failed
		r.troubled = nil
		r.deployed = r.app.Now()
	}
}

// Restart gives the wait all of its time again, after the command has waited for something else.
func (r *Readiness) Restart() {
	r.Excuse()
	r.start = r.app.Now()
	r.deployed = r.start
	r.troubled = nil
}

func (r *Readiness) timeout() time.Duration { return cmp.Or(r.app.Flags.Timeout, waitPatience) }

// await polls until the group is ready. show gets each other verdict, and its error ends the wait.
func (r *Readiness) await(ctx context.Context, show func(context.Context, verdict) error) (verdict, error) {
	for { // show ends a wait that is late
		v, err := r.poll(ctx)
		if err != nil || v.ready {
			return v, err
		}
		if v.group != nil {
			err = show(ctx, v)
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
func (r *Readiness) poll(ctx context.Context) (verdict, error) {
	isNewWait := r.last.ready
	reading, cancel := r.limitRead(ctx)
	defer cancel()
	v, err := r.readGroup(reading)
	now := r.app.Now()
	if ExitCode(err) == ExitUnavailable {
		if limit := r.app.Flags.Timeout; limit > 0 && now.Sub(r.start) >= limit {
			return v, fmt.Errorf("cannot tell after %s whether group %s is ready: %w", limit, resource.ShortName(r.group), err)
		}
		r.outage = cmp.Or(r.outage, now)
		if now.Sub(r.outage) < outageTimeout {
			return verdict{reason: "waiting for the cluster to respond"}, nil
		}
	}
	r.outage = time.Time{}
	if isNewWait || v.holds("DEPLOYING", "PRE_DEPLOY") {
		r.deployed = now
	}
	since := r.deployed
	if r.app.Flags.Timeout > 0 {
		since = r.start
	}
	v.isLate = now.Sub(since) > r.timeout()
	return v, err
}

// limitRead returns a context that ends with --timeout, but leaves the last read the time to say what is missing.
func (r *Readiness) limitRead(ctx context.Context) (context.Context, context.CancelFunc) {
	if r.app.Flags.Timeout == 0 {
		return context.WithCancel(ctx)
	}
	left := r.app.Flags.Timeout - r.app.Now().Sub(r.start)
	return context.WithTimeout(ctx, max(left, lastReadTimeout))
}

func (r *Readiness) readGroup(ctx context.Context) (verdict, error) {
	conn, err := r.app.Connect()
	if err != nil {
		return verdict{}, err
	}
	groups := pb.NewGroupServiceClient(conn)
	g, err := groups.GetGroup(ctx, &pb.GetGroupRequest{Name: r.group})
	if err != nil {
		return verdict{}, err
	}
	v, err := r.judge(ctx, g)
	if err == nil && (v.ready || v.failure != nil) { // its deploy may have ended since it was read
		g, err = groups.GetGroup(ctx, &pb.GetGroupRequest{Name: r.group})
	}
	v.group = g
	return v, err
}

// judge returns the verdict on the group, which was just read.
func (r *Readiness) judge(ctx context.Context, g *pb.Group) (verdict, error) {
	outline := fmt.Sprint(hasCapacity(g), g.GetRefresh().GetState(), g.GetPreDeployStatus().GetWaitReason())
	start := time.Now()
	if !r.last.ready && outline == r.outline && start.Before(r.next) {
		return r.last, nil
	}
	e, err := r.read(ctx, g)
	r.next = time.Now().Add(min(explainPauseFactor*time.Since(start), maxExplainPause))
	if err != nil {
		return verdict{}, err
	}
	v := verdictOf(e.Readiness, r.excused)
	r.failed = cmp.Or(v.launch.GetInstance(), r.failed)
	r.troubled = cmp.Or(r.troubled, e.Time)
	if !v.hasGrace {
		r.troubled = nil
	}
	if r.last.holds("STARTING") { // the relays get a port just after it has opened, so a start ends one check later
		v.ready = false
		v.Usable = false
	}
	r.last = v
	r.outline = outline
	return v, nil
}

// read returns an explanation that has a verdict.
func (r *Readiness) read(ctx context.Context, g *pb.Group) (*pb.Explanation, error) {
	request := &pb.ExplainGroupRequest{
		Name: g.Name, Demand: r.goal.Demand, Size: r.goal.Size, Applied: r.goal.Applied, Rule: r.goal.Rule,
		GraceStartTime: cmp.Or(r.troubled, future),
	}
	e, err := pb.NewDecisionServiceClient(r.app.conn).ExplainGroup(ctx, request)
	if err != nil {
		return nil, err
	}
	if e.GetReadiness().GetState() == pb.Readiness_STATE_UNSPECIFIED {
		return nil, fmt.Errorf("%w, and cannot say whether a group is ready: %s", client.ErrOlderNodes, client.HowToUpgrade)
	}
	return e, nil
}
