package control

import (
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/fsm"
)

// ProcessesRequest names processes of a group.
type ProcessesRequest struct {
	Caller
	Name      GroupName
	Processes []autoscaling.Process // at least one
}

// SuspendProcesses suspends processes of the group in addition to those that are
// suspended.
func (o Operations) SuspendProcesses(tx *fsm.Tx, req ProcessesRequest) (*autoscaling.Group, error) {
	return o.setSuspended(tx, req, autoscaling.EventProcessesSuspended, note.ProcessesSuspended,
		func(now []autoscaling.Process) []autoscaling.Process {
			return autoscaling.SortProcesses(append(slices.Clone(now), req.Processes...))
		})
}

// ResumeProcesses resumes processes of the group. After ALARM, alarms in ALARM execute
// their rules again. What LAUNCH and TERMINATE held is made up for. Scheduled runs are
// not caught up.
func (o Operations) ResumeProcesses(tx *fsm.Tx, req ProcessesRequest) (*autoscaling.Group, error) {
	return o.setSuspended(tx, req, autoscaling.EventProcessesResumed, note.ProcessesResumed,
		func(now []autoscaling.Process) []autoscaling.Process {
			return autoscaling.SortProcesses(slices.DeleteFunc(slices.Clone(now), func(p autoscaling.Process) bool {
				return slices.Contains(req.Processes, p)
			}))
		})
}

func (o Operations) setSuspended(tx *fsm.Tx, req ProcessesRequest, t autoscaling.EventType, did func(...any) note.Note,
	change func([]autoscaling.Process) []autoscaling.Process) (*autoscaling.Group, error) {
	was, err := changeableGroup(tx, req.Name)
	if err != nil {
		return nil, err
	}
	if len(req.Processes) == 0 {
		return nil, autoscaling.FieldErrorf("processes", "at least one process is required")
	}
	if err := autoscaling.ValidateProcesses("processes", req.Processes); err != nil {
		return nil, err
	}
	next := change(was.Suspended)
	if slices.Equal(next, was.Suspended) {
		return was, nil
	}
	g := tx.ChangeGroup(was.UID, func(g *autoscaling.Group) bool {
		g.Suspended = next
		o.recordResume(tx, was, g)
		g.Generation++
		touchMeta(tx, &g.Meta)
		return true
	})
	tx.Emit(assess.GroupEvent(g, t, "", did(req.name(), req.Processes, g.ID)))
	requestRulesAgain(tx, was, g)
	return g, nil
}
