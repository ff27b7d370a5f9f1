package control

import (
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/lifecycle"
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
	provider := lifecycle.ProviderOf(tx.Reader, &named)
	if err := o.Ownership.CheckJob(tx, &named, provider); err != nil {
		return err
	}
	if provider != "" && !o.Platform.RunsJobsInInstances(provider) {
		return autoscaling.FieldErrorf("busy_check.command", "provider %s runs no commands in its machines: use http or metric", provider)
	}
	return nil
}
