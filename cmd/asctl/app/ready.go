package app

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/asctl/as/cmd/asctl/resource"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// demand is how much a wait asks of a group. Each includes those before it.
type demand int

const (
	// demandVolumes: it does not wait for a decision about a backup.
	demandVolumes demand = iota + 1
	// demandCapacity: the desired capacity serves on hosts that respond, and does not crash in a loop.
	demandCapacity
	// demandNames: other services can start, and connect to it.
	demandNames
	// demandVersion: it runs only the version that it names.
	demandVersion
	// demandNever is above that of any wait.
	demandNever
)

// doubtRule is what follows from a doubt of the server.
type doubtRule struct {
	// A wait with at least this demand goes on; one with at least warnsFrom only prints a warning.
	holdsFrom, warnsFrom demand
	// timeout is how long the doubt may last before the wait fails; 0: as long as the wait.
	timeout time.Duration
	// lapsesAfter is how long the doubt holds the wait before it is only a warning; 0: as long as it lasts.
	lapsesAfter time.Duration
	// isLoop makes the failure also wait for one more instance to end, since the cause may be gone.
	isLoop bool
	// hint ends the warning.
	hint string
}

// lateHostTimeout is twice the time in which a host that hangs is recorded as silent. One that stays late for longer
// answers the leader's listings, which the state follows.
const lateHostTimeout = 2 * time.Minute

// doubtRules has the rules by code. Other codes are ignored.
var doubtRules = map[string]doubtRule{
	"SHORT":         {holdsFrom: demandCapacity},
	"HOST_SILENT":   {holdsFrom: demandCapacity},
	"HOST_NEEDED":   {holdsFrom: demandCapacity, timeout: retryTimeout},
	"CRASH_LOOP":    {holdsFrom: demandCapacity, timeout: retryTimeout, isLoop: true},
	"STARTING":      {holdsFrom: demandNames},
	"UNPROVEN":      {holdsFrom: demandNames},
	"EXIT_LOOP":     {holdsFrom: demandNever, warnsFrom: demandNames, hint: "; if it is a task, add x-as: {once: true}"},
	"OUTDATED":      {holdsFrom: demandVersion, timeout: idleTimeout},
	"RELAY_FAILING": {holdsFrom: demandVersion, timeout: retryTimeout},
	"NAMES_LATE":    {holdsFrom: demandVersion},
	"PORT_CLOSED":   {holdsFrom: demandNever, warnsFrom: demandNames},
	"KEPT_SETTINGS": {holdsFrom: demandNever, warnsFrom: demandCapacity},
	"MACHINE_DOWN":  {holdsFrom: demandCapacity},
	"HOST_LATE":     {holdsFrom: demandCapacity, lapsesAfter: lateHostTimeout, hint: "; going on without its answer"},
	// A launch takes a moment to notice a restore or a release.
	"VOLUME_HAS_BACKUP":  {holdsFrom: demandVolumes, timeout: 2 * idleTimeout},
	"BACKUPS_NOT_LISTED": {holdsFrom: demandVolumes, timeout: 2 * idleTimeout},
	// An older server takes a minute to see that a loop has ended.
	"INSTANCES_CRASHING": {holdsFrom: demandCapacity, timeout: time.Minute + retryTimeout},
}

// An explanation reads all instances of a group. So a wait pauses for a multiple of the time that the last one took.
const (
	explainPauseFactor = 10
	maxExplainPause    = 5 * time.Second
)

// readyCheck decides whether a group is ready, for all commands that wait for that.
type readyCheck struct {
	app    *App
	demand demand
	// seen has the doubts that hold the wait or have lapsed, by code, as they were first seen.
	seen map[string]sighting
	// last is the newest verdict, which stands until next unless the group has got its capacity meanwhile.
	last verdict
	next time.Time
}

type sighting struct {
	time     time.Time // by the server's clock
	instance string
}

// verdict is the result of a readyCheck.
type verdict struct {
	ready bool
	// isUsable reports that it is ready, or only has to stay up for that.
	isUsable bool
	// isShort reports that capacity is missing, which the group's launches explain.
	isShort bool
	// isTroubled reports a doubt that ends in a failure if it lasts.
	isTroubled bool
	// reason is what the group waits for. It may be empty.
	reason   string
	warnings []string
}

// judge returns whether the group, which was just read, is ready. An error means that it will not be.
func (c *readyCheck) judge(ctx context.Context, g *pb.Group) (verdict, error) {
	isShort := !hasCapacity(g)
	isUnchanged := !c.last.ready && c.last.isShort == isShort
	start := time.Now()
	if isUnchanged && start.Before(c.next) {
		return c.last, nil
	}
	doubts, now, err := c.app.readDoubts(ctx, g)
	c.next = time.Now().Add(min(explainPauseFactor*time.Since(start), maxExplainPause))
	switch {
	case ctx.Err() != nil, ExitCode(err) == ExitUnavailable: // the next read of the group deals with both
		return verdict{isShort: isShort, reason: "waiting for the cluster to respond"}, nil //nolint:nilerr // see above
	case err != nil:
		return verdict{}, err
	}
	c.last, err = c.weigh(doubts, now)
	c.last.isShort = c.last.isShort || isShort
	c.last.ready = c.last.ready && !isShort
	return c.last, err
}

// weigh applies doubtRules.
func (c *readyCheck) weigh(doubts []*pb.Readiness_Doubt, now time.Time) (v verdict, err error) {
	before := c.seen
	c.seen = map[string]sighting{}
	exits := slices.ContainsFunc(doubts, func(d *pb.Readiness_Doubt) bool { return d.Code == "EXIT_LOOP" })
	var holding []string
	for _, d := range doubts {
		isYoung := d.Code == "STARTING" || d.Code == "UNPROVEN"
		if exits && isYoung {
			continue // a worker that exits after each round may always be starting
		}
		rule, isKnown := doubtRules[d.Code]
		if !isKnown || c.demand < rule.holdsFrom {
			if rule.warnsFrom != 0 && c.demand >= rule.warnsFrom {
				v.warnings = append(v.warnings, d.Reason+rule.hint)
			}
			continue
		}
		first, wasSeen := before[d.Code]
		if !wasSeen {
			first = sighting{time: now, instance: d.Instance}
		}
		c.seen[d.Code] = first
		hasLapsed := rule.lapsesAfter > 0 && now.Sub(first.time) > rule.lapsesAfter
		if hasLapsed {
			v.warnings = append(v.warnings, d.Reason+rule.hint)
			continue
		}
		holding = append(holding, d.Code)
		isOverdue := rule.timeout > 0 && now.Sub(first.time) > rule.timeout
		mayBeMended := rule.isLoop && d.Instance == first.instance
		if isOverdue && !mayBeMended {
			return verdict{}, failureOf(d)
		}
		v.isTroubled = v.isTroubled || rule.timeout > 0
		if d.Code == "SHORT" {
			v.isShort = true
		} else if v.reason == "" {
			v.reason = d.Reason
		}
	}
	// The relays get a port just after it has opened, so a start ends one check later.
	_, wasStarting := before["STARTING"]
	v.ready = len(holding) == 0 && !wasStarting
	onlyLacksProof := slices.Equal(holding, []string{"UNPROVEN"}) && !wasStarting
	v.isUsable = v.ready || onlyLacksProof
	return v, nil
}

// excuse gives a loop its time again, and reports whether there is one.
func (c *readyCheck) excuse() (loops bool) {
	for code := range c.seen {
		if doubtRules[code].isLoop {
			delete(c.seen, code)
			loops = true
		}
	}
	return loops
}

func failureOf(d *pb.Readiness_Doubt) error {
	lines := []string{d.Reason, d.Advice, d.Command}
	return errors.New(strings.Join(slices.DeleteFunc(lines, func(line string) bool { return line == "" }), "\n  "))
}

// readDoubts returns what the server has against the group, and its time.
func (a *App) readDoubts(ctx context.Context, g *pb.Group) ([]*pb.Readiness_Doubt, time.Time, error) {
	e, err := pb.NewDecisionServiceClient(a.conn).ExplainGroup(ctx, &pb.ExplainGroupRequest{Name: g.Name})
	switch {
	case status.Code(err) == codes.Unimplemented:
		return nil, time.Time{}, nil
	case err != nil:
		return nil, time.Time{}, err
	}
	doubts := e.Readiness.GetDoubts()
	if e.Readiness == nil {
		doubts, err = a.doubtsOfOlderServer(ctx, g, e)
	}
	for _, c := range g.Conditions {
		if c.Type == "RELAY_FAILING" && c.Status == pb.Condition_TRUE {
			doubts = append(doubts, relayDoubt(g, c))
		}
	}
	return doubts, e.Time.AsTime(), err
}

// relayDoubt turns the condition RELAY_FAILING into a doubt. A host that is only late gets as long as the wait.
func relayDoubt(g *pb.Group, c *pb.Condition) *pb.Readiness_Doubt {
	doubt := &pb.Readiness_Doubt{Code: c.Type, Reason: c.Message, Command: resource.CommandOn(g.Name, "explain group")}
	if c.Reason == "NAMES_LATE" {
		doubt.Code = c.Reason
	}
	return doubt
}
