package control

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/fsm"
)

// CompleteLifecycleActionRequest gives the result of lifecycle actions: of the one with
// the token, of the instance in the hook, or of all instances in the hook that the
// activity moves.
type CompleteLifecycleActionRequest struct {
	Caller
	Group    GroupName
	Token    string
	Instance string // id or uid
	Hook     string // id or uid
	Activity string // number or uid
	Result   autoscaling.HookResult
}

// CompleteLifecycleAction ends waits with a result and returns the completed actions.
// An instance continues after the CONTINUE of its last wait. ABANDON and ROLLBACK end its
// other waits as well, but ABANDON spares terminating jobs.
func (o Operations) CompleteLifecycleAction(tx *fsm.Tx, req CompleteLifecycleActionRequest) ([]assess.PendingAction, error) {
	switch req.Result {
	case autoscaling.ResultContinue, autoscaling.ResultAbandon, autoscaling.ResultRollback:
	default:
		return nil, autoscaling.FieldErrorf("result", "%q is not CONTINUE, ABANDON or ROLLBACK", req.Result)
	}
	g, found, err := actionAddress{req.Group, req.Token, req.Instance, req.Hook, req.Activity}.find(tx)
	if err != nil {
		return nil, err
	}
	if req.Result == autoscaling.ResultRollback {
		for _, f := range found {
			if err := canRollBack(f.instance); err != nil {
				return nil, err
			}
		}
	}
	completed := make([]assess.PendingAction, 0, len(found))
	for _, f := range found {
		if err := req.checkMayCancelJob(tx, g, f); err != nil {
			return nil, err
		}
		c := *f.instance
		action := assess.ActionOf(&c, f.wait)
		if err := lifecycle.CompleteWait(tx, tx.Group(g.UID), &c, f.wait, req.Result, req.Caller.name(), &action); err != nil {
			return nil, err
		}
		completed = append(completed, action)
	}
	return completed, nil
}

// checkMayCancelJob keeps programs and instances from ending a wait in place of its job. A caller that could delete the hook may.
func (req CompleteLifecycleActionRequest) checkMayCancelJob(tx *fsm.Tx, g *autoscaling.Group, f addressedWait) error {
	const format = "instance %s %s: only an editor of the group can cancel that, with --instance and --hook"
	switch w := &f.instance.Waits[f.wait]; {
	case w.Job == nil:
	case tx.Rights != nil && !tx.Rights.Edits(g):
		return autoscaling.Errorf(autoscaling.PermissionDenied, format, f.instance.ID, note.HookWaitsForJob(w.Hook))
	case req.Token != "", req.Instance == "":
		return autoscaling.Errorf(autoscaling.WrongState, format, f.instance.ID, note.HookWaitsForJob(w.Hook))
	}
	return nil
}

func canRollBack(i *autoscaling.Instance) error {
	if i.State != autoscaling.TerminatingWait {
		return autoscaling.FieldErrorf("result", "instance %s is %s: ROLLBACK is for those that are %s", i.ID,
			i.State, autoscaling.TerminatingWait)
	}
	return nil
}

// RecordLifecycleActionHeartbeatRequest asks for more time. It names the actions as
// CompleteLifecycleActionRequest does.
type RecordLifecycleActionHeartbeatRequest struct {
	Caller
	Group    GroupName
	Token    string
	Instance string // id or uid
	Hook     string // id or uid
	Activity string // number or uid
}

// RecordLifecycleActionHeartbeat moves deadlines to heartbeat_timeout from now, at most
// to the last deadline, and returns the actions that it moved. It is refused if none of
// the named actions can wait longer.
func (o Operations) RecordLifecycleActionHeartbeat(tx *fsm.Tx,
	req RecordLifecycleActionHeartbeatRequest) ([]assess.PendingAction, error) {
	_, found, err := actionAddress{req.Group, req.Token, req.Instance, req.Hook, req.Activity}.find(tx)
	if err != nil {
		return nil, err
	}
	var moved []assess.PendingAction
	for _, f := range found {
		if w := &f.instance.Waits[f.wait]; w.Deadline < w.LastDeadline {
			moved = append(moved, lifecycle.PostponeWait(tx, f.instance, f.wait, req.Caller.name()))
		}
	}
	if len(moved) == 0 {
		w := &found[0].instance.Waits[found[0].wait]
		return nil, autoscaling.Errorf(autoscaling.WrongState,
			"hook %s of instance %s waits until %s, and no heartbeat makes it wait longer",
			w.Hook, found[0].instance.ID, w.LastDeadline)
	}
	return moved, nil
}
