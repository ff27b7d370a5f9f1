package upkeep

import (
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/admission"
	"github.com/asctl/as/internal/core/assess/versions"
	"github.com/asctl/as/internal/core/disruption"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/fsm"
)

// stoppedImageWait is how long after the start of a deploy a stopped instance waits for the image of its successor.
// Then it serves again, for as long as the pull takes.
const stoppedImageWait = 3 * time.Second

// BackupStopDue returns what ends the stop of an instance at step BACKUP, or nil and when to check again; 0: when
// something changes. A deploy removes the instance if its successor can start. Otherwise it is started again.
func BackupStopDue(r fsm.Reader, i *autoscaling.Instance, now autoscaling.Time, images Images) (func(*fsm.Tx), autoscaling.Time) {
	if staysStopped(r, i) {
		return nil, 0
	}
	hasImage := false
	if g := r.Group(i.Group); isRefreshVictim(r, i, now) {
		hasImage = images.successor(r, versions.AtRefreshGoal(g), i).Present
		if !hasImage && now < g.Refresh.StartTime.Add(stoppedImageWait) {
			return nil, now.Add(ImagePoll)
		}
	}
	return func(tx *fsm.Tx) {
		switch i := tx.Instance(i.Group, i.ID); {
		case i == nil, i.Step != autoscaling.StepBackup, staysStopped(tx.Reader, i):
		case hasImage && isRefreshVictim(tx.Reader, i, tx.Now()):
			g := tx.Group(i.Group)
			w := worn{g: g, kind: disruption.Deploy}
			lifecycle.RemoveForRefresh(tx, g, []*autoscaling.Instance{i}, w.cause(nil, 1), w.reason(nil))
			owe(tx, g.UID, i.Capacity())
		default:
			lifecycle.EndBackupStop(tx, i)
		}
	}, 0
}

// staysStopped reports whether a backup reads the volumes, or a move or a restore is about to remove the instance.
func staysStopped(r fsm.Reader, i *autoscaling.Instance) bool {
	return assess.IsStoppedByBackup(r, i) || assess.AwaitsMove(r, r.Group(i.Group))
}

// isRefreshVictim reports whether a wave would remove the instance first, if it were in service, and no hook needs it running.
func isRefreshVictim(r fsm.Reader, i *autoscaling.Instance, now autoscaling.Time) bool {
	g := r.Group(i.Group)
	if !g.Exclusive || !g.Refresh.Runs() || describeFreeze(g) != "" || !disruption.Decide(r, g, i, disruption.Deploy, now).MayGo() {
		return false
	}
	if assess.RunsJobInVictims(r, g, autoscaling.CauseDeploy) {
		return false
	}
	goal := versions.MatchRefreshGoal(r, g.Refresh)
	return !goal.Matches(i) && admission.MakesRoom(r, versions.AtRefreshGoal(g), i, now)
}
