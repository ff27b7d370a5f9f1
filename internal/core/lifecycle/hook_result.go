package lifecycle

import (
	"cmp"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/fsm"
)

// CompleteWait ends wait n of the instance with a result that a caller gave, and acts
// on it. It updates action. A ROLLBACK counts as CONTINUE if the instance cannot come
// back, and is refused if the group has no room for it. c is the caller's own copy; it
// is put.
func CompleteWait(tx *fsm.Tx, g *autoscaling.Group, c *autoscaling.Instance, n int, result autoscaling.HookResult,
	by string, action *assess.PendingAction) error {
	why := note.Note("")
	if result == autoscaling.ResultRollback {
		if stays := assess.ObstacleToRollBack(tx.Reader, g, c); stays != "" {
			result, why = autoscaling.ResultContinue, note.RollbackContinues(stays)
		} else if err := cmp.Or(checkNoJobHasBegun(c), checkRollBackBounds(tx, g, c)); err != nil {
			return err
		}
	}
	cloneWaits(c)
	endWait(tx, c, n, result, by, why)
	if result != autoscaling.ResultRollback {
		recordCutJob(tx, c, n)
	}
	metadata := action.Metadata
	action.HookWait = c.Waits[n]
	action.Metadata = metadata
	applyWaitResult(tx, g, c, n)
	return nil
}

// applyWaitResult acts on the result of wait n, which has just ended. The instance goes
// on when its last wait ends; ABANDON and ROLLBACK end its other waits as well, but
// ABANDON spares terminating jobs.
func applyWaitResult(tx *fsm.Tx, g *autoscaling.Group, c *autoscaling.Instance, n int) {
	w := &c.Waits[n]
	said := note.HookDecided(w.Hook, w.Result, w.EndedBy)
	if w.EndedBy == assess.EndedByDeadline {
		said = note.HookDecided(w.Hook, w.Result, note.HookDefault())
	}
	switch {
	case w.Result == autoscaling.ResultRollback:
		endWaits(tx, c, autoscaling.ResultRollback, assess.EndedByOtherHook)
		rollBack(tx, g, c, said)
	case w.Result == autoscaling.ResultAbandon && c.State == autoscaling.PendingWait:
		endWaits(tx, c, autoscaling.ResultAbandon, assess.EndedByOtherHook)
		FailLaunch(tx, c, said)
	case w.Result == autoscaling.ResultAbandon:
		endProgramWaits(tx, c, autoscaling.ResultAbandon, assess.EndedByOtherHook)
		continueWaits(tx, c, said)
	default:
		continueWaits(tx, c, said)
	}
}

// continueWaits lets the instance go on if its last wait has ended. c is the caller's own copy; it is put.
func continueWaits(tx *fsm.Tx, c *autoscaling.Instance, said note.Note) {
	if !assess.HasOpenWait(c) {
		FinishStep(tx, c, said)
		return
	}
	c.Deadline = assess.EarliestWaitDeadline(c)
	PutInstance(tx, c)
}

// expireWaits ends the waits whose deadlines have passed with their default results,
// the earliest first. c is the caller's own copy; it is put.
func expireWaits(tx *fsm.Tx, g *autoscaling.Group, c *autoscaling.Instance) {
	cloneWaits(c)
	last := -1
	for range c.Waits {
		due := earliestDue(c, tx.Now())
		if due < 0 {
			break
		}
		last = due
		w := &c.Waits[due]
		endWait(tx, c, due, w.DefaultResult, assess.EndedByDeadline, "")
		recordCutJob(tx, c, due)
		if w.Result == autoscaling.ResultAbandon {
			break
		}
	}
	if last < 0 {
		c.Deadline = assess.EarliestWaitDeadline(c)
		PutInstance(tx, c)
		return
	}
	applyWaitResult(tx, g, c, last)
}

// earliestDue returns the index of the open wait whose deadline passed first; -1: none
// has passed.
func earliestDue(c *autoscaling.Instance, now autoscaling.Time) int {
	due := -1
	for n := range c.Waits {
		w := &c.Waits[n]
		if w.Open() && w.Deadline <= now && (due < 0 || w.Deadline < c.Waits[due].Deadline) {
			due = n
		}
	}
	return due
}

// EndTerminatingWaits ends the waits of instances that leave a group, because it is
// deleted with skip_hooks. It ends at most the given number.
func EndTerminatingWaits(tx *fsm.Tx, g *autoscaling.Group, most int32) {
	var waiting []*autoscaling.Instance
	for i := range tx.Instances(g.UID) {
		if len(waiting) >= int(most) {
			break
		}
		if assess.SkipsHooks(g, i) {
			waiting = append(waiting, i)
		}
	}
	for _, i := range waiting {
		skipWaits(tx, i)
	}
}

func skipWaits(tx *fsm.Tx, i *autoscaling.Instance) {
	c := *i
	endWaits(tx, &c, autoscaling.ResultContinue, assess.EndedBySkipHooks)
	FinishStep(tx, &c, assess.EndedBecause[assess.EndedBySkipHooks]())
}
