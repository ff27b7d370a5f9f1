package explain

import (
	"fmt"

	"github.com/asctl/as/internal/autoscaling"
)

// KindMachineUnlisted is the kind of the finding about a machine that was created, and that its cloud does not show.
const KindMachineUnlisted = "MACHINE_UNLISTED"

func unlistedMachine(g *autoscaling.Group, i *autoscaling.Instance) Finding {
	command := asctl(g.Namespace, "group", "resume", g.ID)
	if g.State != autoscaling.GroupActive { // a resume would be refused, or end a pause
		command = asctl(g.Namespace, "instance", "remove", g.ID+"/"+string(i.ID), "--force")
	}
	return Finding{
		Kind: KindMachineUnlisted, Severity: Error, Resource: autoscaling.InstanceResource(g.Namespace, g.ID, i.ID), Since: i.StateTime,
		Problem: fmt.Sprintf("the machine of instance %s may run and cost money, but provider %s does not show it", i.ID, i.Provider),
		Cause:   i.StatusReason.String(),
		Next:    "it is deleted when a listing has it, and counts against the group's bound on machines until then",
		Advice:  "check the provider's listing and its lag; or delete the machine at the cloud, and give it up with this command",
		Command: command,
	}
}
