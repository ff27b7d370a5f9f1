package command

import (
	"context"
	"fmt"

	"github.com/asctl/as/cmd/asctl/resource"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

func removeMachineVerb() verb {
	return verb{
		name: "remove-machine", short: "Remove a machine that the cluster made and has no instance for",
		long: `After a restore, "asctl doctor" lists the machines that were abandoned, or that the restored state does not know. They
are left alone until you remove them. Unless they were abandoned, "asctl instance attach" can also add them to a group.`,
		examples: []string{"provider remove-machine local i-0123456789abcdef0"},
		method:   "RemoveMachine",
		args:     []argument{valueIn("PROVIDER", resource.Field{Path: "provider"}), valueIn("MACHINE", resource.Field{Path: "machine_id"})},
		run: func(ctx context.Context, c *call) error {
			request := c.request.(*pb.RemoveMachineRequest)
			if !c.Flags.DryRun {
				if err := c.Confirm(ctx, "Remove machine "+request.MachineId+" of provider "+request.Provider+"?"); err != nil {
					return err
				}
			}
			if _, err := c.Call(ctx, "RemoveMachine", c.request); err != nil || c.Flags.DryRun {
				return err
			}
			_, err := fmt.Fprintf(c.Out, "machine %s is being removed\n", request.MachineId)
			return err
		},
	}
}

func forgetMachinesVerb() verb {
	return verb{
		name: "forget-machines", short: "Declare the machines of a compute provider lost",
		long:     "Instances whose machines the provider's next listing does not contain are lost, and are replaced.",
		examples: []string{"provider forget-machines local --dry-run"},
		method:   "ForgetMachines", args: []argument{valueIn("PROVIDER", resource.Field{Path: "provider"})},
		run: func(ctx context.Context, c *call) error {
			provider := c.request.(*pb.ForgetMachinesRequest).Provider
			m, err := c.Call(ctx, "ForgetMachines", &pb.ForgetMachinesRequest{Provider: provider, ValidateOnly: true})
			if err != nil {
				return err
			}
			found := m.(*pb.ForgetMachinesResponse)
			if found.GetConfigured() {
				c.Note("provider %s has machines of %d instances: those that its next listing does not contain are lost and replaced",
					provider, found.GetInstances())
			} else {
				c.Note("provider %s is not configured: all its %d instances are lost and replaced", provider, found.GetInstances())
			}
			if c.Flags.DryRun {
				return nil
			}
			if err := c.Confirm(ctx, "Forget the machines of provider "+provider+"?"); err != nil {
				return err
			}
			if _, err := c.Call(ctx, "ForgetMachines", c.request); err != nil {
				return err
			}
			_, err = fmt.Fprintf(c.Out, "machines of provider %s forgotten\n", provider)
			return err
		},
	}
}
