package command

import (
	"context"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/asctl/as/cmd/asctl/resource"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

const sameGroup = "The instances must be in one group: GROUP/INSTANCE..., or GROUP INSTANCE...; at most 100.\n" +
	"If one of them is refused, none is changed."

func instanceVerbs() []verb {
	instances := []argument{instancesOfGroup()}
	decrement := []resource.Field{
		{Flag: "decrement", Path: "decrement_desired",
			Usage: "reduce desired capacity instead of launching replacements"},
	}
	runHooks := resource.Field{Flag: "run-hooks", Path: "run_hooks", Usage: "let the group's terminating hooks hold the instances"}
	force := resource.Field{Flag: "force", Path: "force", Usage: "do not wait for their tasks, and kill those that are finishing"}
	within := resource.Field{Flag: "within", Path: "within", Usage: "the time until their machines end, as after a spot notice; at most 48h"}
	return []verb{
		attachVerb(),
		{
			name: "detach", short: "Release instances from a group, with their machines running",
			long:     "Replacements are launched unless desired capacity is reduced.\n" + sameGroup,
			examples: []string{"instance detach web/i-0123456789abcdef0 --decrement"},
			method:   "DetachInstances", args: instances, flags: append(decrement, runHooks),
		},
		{
			name: "remove", short: "Terminate instances of a group",
			long: "Replacements are launched unless desired capacity is reduced. If the group has --min-healthy-percent 100\n" +
				"and a higher --max-healthy-percent, an instance that serves leaves when its replacement is in service,\n" +
				"and stays if that fails. In a group with a busy check, an instance may finish its task.\n" +
				"With --within, it is drained when its replacement serves, or else in time for that deadline.\n" + sameGroup,
			examples: []string{"instance remove web/i-0123456789abcdef0 --wait", "instance remove web/i-0123456789abcdef0 --within 2m"},
			method:   "RemoveInstances", args: instances, flags: append(decrement, force, within),
		},
		logsVerb(), execVerb(),
		listAs("released", resource.ReleasedMachines,
			"List the machines that were released and can be attached again", "instance released"),
		{
			name: "enter-standby", short: "Take instances out of service for a while",
			long:     "Replacements are launched unless desired capacity is reduced.\n" + sameGroup,
			examples: []string{"instance enter-standby web/i-0123456789abcdef0 --decrement"},
			method:   "EnterStandby", args: instances, flags: decrement,
		},
		{
			name: "exit-standby", short: "Put instances in standby back into service",
			long:     "Desired capacity grows by their number.\n" + sameGroup,
			examples: []string{"instance exit-standby web/i-0123456789abcdef0"},
			method:   "ExitStandby", args: instances,
		},
		{
			name: "protect", short: "Protect instances from scale-in", long: sameGroup,
			examples: []string{"instance protect web/i-0123456789abcdef0", "instance protect web/i-0123456789abcdef0 --for 30m"},
			method:   "SetInstanceProtection", request: &pb.SetInstanceProtectionRequest{Protected: true}, args: instances,
			flags: []resource.Field{
				{Flag: "for", Path: "expire_after", Usage: "end the protection after this time, at most 48h (default: never)"},
			},
			show: showProtection,
		},
		{
			name: "unprotect", short: "End the protection of instances from scale-in", long: sameGroup,
			examples: []string{"instance unprotect web/i-0123456789abcdef0"},
			method:   "SetInstanceProtection", args: instances, show: showProtection,
		},
		{
			name: "set-health", short: "Report the health of an instance", long: "An unhealthy instance is replaced.",
			examples: []string{"instance set-health web/i-0123456789abcdef0 UNHEALTHY"},
			method:   "SetInstanceHealth",
			args: []argument{
				nameIn("name", resource.Instances), valueIn("HEALTH", resource.Field{Path: "health", Except: "INITIALIZING"}),
			},
			flags: []resource.Field{
				{Flag: "respect-grace-period", Path: "respect_grace_period",
					Usage: "ignore the report during the instance's grace period"},
			},
			show: func(ctx context.Context, c *call, m proto.Message) error {
				health := c.request.(*pb.SetInstanceHealthRequest).Health
				return c.ShowChanged(ctx, resource.Instances, m, "reported "+health.String())
			},
		},
	}
}

func attachVerb() verb {
	released := completeValues(resource.ReleasedMachines, resource.Key)
	machines := valuesIn("MACHINE", resource.Field{Path: "machine_ids", Verbatim: true})
	machines.complete = released
	return verb{
		name: "attach", short: "Add existing machines to a group",
		long: "The machines must exist at the group's provider, which also defines their names: a process is PID@ADDRESS.\n" +
			"Desired capacity grows by their number, at most 100. If one of them is refused, none is added.",
		examples: []string{"instance attach web 4711@127.0.0.2 --wait"},
		method:   "AttachInstances", args: []argument{nameIn("parent", resource.Groups), machines},
		flags: []resource.Field{
			{Flag: "entrusted", Path: "entrusted",
				Usage: "delete the machines when their instances are terminated (default: release them)"},
			{Flag: "run-hooks", Path: "run_hooks", Usage: "let the group's launching hooks hold the instances"},
		},
		check: func(c *call) error { return resource.CheckDistinct(c.request.(*pb.AttachInstancesRequest).MachineIds) },
	}
}

func showProtection(_ context.Context, c *call, response proto.Message) error {
	items := resource.ItemsIn(response)
	if c.Flags.FormatGiven {
		return c.Printer().List(response, items, resource.Instances.Columns)
	}
	asked := c.request.(*pb.SetInstanceProtectionRequest).Protected
	for _, m := range items {
		c.Done("instance", resource.NameOf(m), describeProtection(asked, m.(*pb.Instance)))
	}
	return nil
}

func describeProtection(asked bool, i *pb.Instance) string {
	switch {
	case !asked && i.Protected:
		return "stays protected: others have protected it, too"
	case !asked:
		return "no longer protected"
	case i.ProtectionExpireTime != nil:
		return "protected until " + i.ProtectionExpireTime.AsTime().Format(time.RFC3339)
	}
	return "protected"
}
