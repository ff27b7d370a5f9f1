package control

import (
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/disruption"
	"github.com/asctl/as/internal/fsm"
)

// checkBusyCommand checks the command of the group's busy check if it changes, or gets another configuration.
func (o Operations) checkBusyCommand(tx *fsm.Tx, g *autoscaling.Group, old *autoscaling.GroupSpec) error {
	if g.BusyCheck == nil || len(g.BusyCheck.Command) == 0 {
		return nil
	}
	hasSameCommand := old.BusyCheck != nil && slices.Equal(g.BusyCheck.Command, old.BusyCheck.Command)
	if hasSameCommand && g.Configuration.ID == old.Configuration.ID {
		return nil
	}
	named := *g
	named.Refresh = nil
	provider := assess.ProviderOf(tx.Reader, &named)
	if err := o.Ownership.CheckJob(tx, &named, provider); err != nil {
		return err
	}
	if provider != "" && !o.Platform.RunsJobsInInstances(provider) {
		return autoscaling.FieldErrorf("busy_check.command", "provider %s runs no commands in its machines: use http or metric", provider)
	}
	return nil
}

// checkKeepsBusyCheck refuses to take the check from instances while a scale-in waits, or with the change that starts one.
// In a deploy, the old instances keep theirs.
func checkKeepsBusyCheck(tx *fsm.Tx, was *autoscaling.Group, g autoscaling.Group) error {
	if g.BusyCheck != nil || was.BusyCheck == nil {
		return nil
	}
	capacity := assess.StandingCapacity(tx.Reader, g.UID) + tx.Counts(g.UID).ToRemove
	shrinks := capacity > min(g.Desired, g.Max) || assess.HasCondition(was, autoscaling.ConditionAboveDesired)
	if !shrinks {
		return nil
	}
	keepProgramSettings(tx, was, &g)
	for i := range tx.Instances(g.UID) {
		if i.Counted() && disruption.MayBeBusy(was, i) && g.BusyCheckOf(i) == nil {
			return autoscaling.Errorf(autoscaling.WrongState, "group %s needs its busy_check while it shrinks, or the scale-in "+
				"would cut tasks: lower its size first, and remove the check when the surplus instances have left", g.ID)
		}
	}
	return nil
}
