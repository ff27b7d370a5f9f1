package plan

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/core/reports"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
)

// newKills returns the fact that processes of a running machine were killed for memory, or nil if all are recorded.
func newKills(r fsm.Reader, i *autoscaling.Instance, m *providers.Machine) Fact {
	if m.MemoryKills == nil || m.State != providers.MachineRunning || !reports.HasNewKills(i, m.MemoryKills.Last()) {
		return nil
	}
	kills := killReport(i, m)
	return func(tx *fsm.Tx) { reports.RecordMemoryKills(tx, kills) }
}

func killReport(i *autoscaling.Instance, m *providers.Machine) reports.MemoryKills {
	r := reports.MemoryKills{Group: i.Group, Instance: i.ID, Final: m.State != providers.MachineRunning}
	if m.MemoryKills != nil {
		r.Marks = m.MemoryKills.Marks
		r.LimitMiB = m.MemoryKills.LimitMiB
	}
	return r
}

// instanceExited returns the fact that the machine of an instance has ended by itself.
func instanceExited(i *autoscaling.Instance, m providers.Machine) Fact {
	kills := killReport(i, &m)
	reason := note.MachineEnded(note.Text(m.Message))
	if m.Interrupted {
		reason = note.MachineInterrupted(note.Text(m.Message))
	} else if m.Exit.Known && m.Exit.Code == 0 {
		reason = note.MachineFinished(note.Text(m.Message))
	}
	return func(tx *fsm.Tx) {
		// An engine cannot tell a kill at the stop timeout from one for memory, if it has seen one of those before.
		if live := lifecycle.LiveInstance(tx, i.Group, i.ID); live != nil && live.Step != autoscaling.StepStop {
			reports.RecordMemoryKills(tx, kills)
		}
		why := endReason(tx.Reader, lifecycle.LiveInstance(tx, i.Group, i.ID), &m, reason)
		if m.Restartable {
			lifecycle.EndRestartableMachine(tx, i.Group, i.ID, why)
			return
		}
		lifecycle.EndMachineFor(tx, i.Group, i.ID, why)
	}
}

// recordStop records the result of a stop.
func recordStop(tx *fsm.Tx, r reports.Machine) {
	if r.Killed {
		reports.RecordMachineKilled(tx, r.Group, r.Instance)
		return
	}
	reports.RecordMachineStopped(tx, r.Group, r.Instance)
}
