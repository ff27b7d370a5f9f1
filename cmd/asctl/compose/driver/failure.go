package driver

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/asctl/as/cmd/asctl/app"
	"github.com/asctl/as/cmd/asctl/changeset"
	"github.com/asctl/as/cmd/asctl/client"
	"github.com/asctl/as/cmd/asctl/output"
	"github.com/asctl/as/cmd/asctl/resource"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// followTimeout is how long a failed apply follows the deploys that are under way, unless --timeout is shorter.
const followTimeout = 5 * time.Minute

// fail ends a failed walk. It prints the failure, lets the other deploys end, and says what runs. The error that it
// returns has the exit code of that failure.
func (q *sequence) fail(ctx context.Context, failure error) error {
	if ctx.Err() != nil {
		failure = app.Interrupted(failure)
	}
	isCutOff := app.ExitCode(failure) == app.ExitUnavailable || isSuperseded(failure)
	hasWritten := slices.ContainsFunc(q.turns, func(t *turn) bool { return t.isWritten })
	if q.Flags.DryRun || !hasWritten || isCutOff || q.checkMark(ctx) != nil {
		q.takeBack(ctx, q.turns)
		return failure
	}
	q.board.done()
	q.board = nil // what follows stands below the failure, line by line
	q.PrintError("asctl apply", failure)
	q.followDeploys(ctx)
	if q.checkMark(ctx) == nil {
		q.showOutcome(ctx)
	}
	return app.Exit{Code: app.ExitCode(failure)}
}

// takeBack restores the names and the rules of those services that keep their old version.
func (q *sequence) takeBack(ctx context.Context, turns []*turn) {
	q.retreat(ctx, turns)
	q.restoreQueues(ctx, turns)
}

// followDeploys waits for the deploys that the walk was waiting for, and performs no operation. Each service is taken
// back once, as soon as its result is known.
func (q *sequence) followDeploys(ctx context.Context) {
	limit := min(followTimeout, cmp.Or(q.Flags.Timeout, followTimeout))
	var deadline time.Time
	open := slices.Clone(q.turns)
	defer func() { q.takeBack(ctx, open) }()
	for ctx.Err() == nil && q.checkMark(ctx) == nil {
		groups, _ := changeset.ListByID[*pb.Group](ctx, q.conn, resource.Groups, q.namespace) // the checks report an outage
		for _, t := range slices.Clone(open) {
			deploys := t.changes || q.cluster.Unsettled[t.ID]
			t.ended = t.ended || !deploys || resource.AwaitsApproval(groups[t.ID])
			if !t.isFollowed() || t.progress.Failing {
				q.takeBack(ctx, []*turn{t})
				open = slices.DeleteFunc(open, func(other *turn) bool { return other == t })
			}
		}
		if !slices.ContainsFunc(q.turns, (*turn).isFollowed) {
			return
		}
		if deadline.IsZero() {
			deadline = q.Now().Add(limit)
			q.Note("following the deploys that are under way, for at most %s; Ctrl-C stops only the waiting", limit)
		}
		if q.Now().After(deadline) {
			return
		}
		q.tolerated = nil
		err := cmp.Or(client.Sleep(ctx, 2*app.PollInterval), q.checkAll(ctx))
		if ctx.Err() == nil {
			q.PrintError("asctl apply", errors.Join(append(q.tolerated, err)...))
		}
	}
}

// showOutcome prints the version of each service, and how to go back. It also works after Ctrl-C.
func (q *sequence) showOutcome(ctx context.Context) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), cleanupTimeout)
	defer cancel()
	groups, err := changeset.ListByID[*pb.Group](ctx, q.conn, resource.Groups, q.namespace)
	if err != nil {
		q.Note("warning: cannot tell what runs: %v; see asctl group list -n %s", err, q.model.Namespace)
		return
	}
	rows := [][]string{{"SERVICE", "VERSION", "NEW", "STATE"}}
	back := "run asctl delete with the same files"
	for _, t := range q.turns {
		rows = append(rows, t.outcome(q.cluster.Groups[t.ID], groups[t.ID]))
	}
	for id, g := range q.cluster.Groups {
		if !q.cluster.IsNew(id) && q.owner().Owns(g.Labels) {
			back = "apply the earlier files"
		}
	}
	_ = output.WriteTable(q.Err, rows, output.Style{}) // the exit code is that of the failure
	q.Note("to go back, %s; to go on, mend the cause and repeat the command", back)
}

// outcome returns the row of the service, given its group before the apply and now. Either may be nil.
func (t *turn) outcome(had, g *pb.Group) []string {
	before := had.GetLaunchConfiguration()
	if resource.RefreshRuns(had.GetRefresh()) {
		before = had.Refresh.Source
	}
	version := g.GetLaunchConfiguration()
	state := fmt.Sprintf("%d of %d in service", g.GetCounts().GetInService(), g.GetDesiredCapacity())
	switch task := g.GetPreDeployStatus(); {
	case g.GetConfiguration().GetName() == "":
		return []string{t.Name, "", "no", "not started"}
	case resource.AwaitsApproval(g):
		version = g.Refresh.Target
		state = "awaits approval"
	case g.Refresh.GetState() == pb.Refresh_ROLLING_BACK:
		version = g.Refresh.Source
		state = "being rolled back"
	case resource.RefreshRuns(g.Refresh):
		version = g.Refresh.Target
		state = "being deployed"
	case task.GetWaitReason() != "":
		state = "being deployed"
	case t.Once && task.GetFailure() != "":
		state = "failed"
	case t.Once && (task.GetJob() == "" || task.GetStale()):
		state = "has yet to run"
	case t.Once:
		state = "completed"
	case hasOtherVersions(g):
		state += ", some with another version"
	}
	isNew := "yes"
	if resource.VersionName(version) == resource.VersionName(before) || app.IsRolledBack(g) {
		isNew = "no"
	}
	return []string{t.Name, resource.VersionName(version), isNew, state}
}

// hasOtherVersions reports whether instances have another version than the group launches. A group that was rolled
// back still names the new one, so its own instances count as outdated.
func hasOtherVersions(g *pb.Group) bool {
	if app.IsRolledBack(g) {
		return g.Counts.GetOutdated() < g.Counts.GetInService()
	}
	return g.Counts.GetOutdated() > 0
}
