package command

import (
	"context"
	"fmt"

	"google.golang.org/protobuf/proto"

	"github.com/asctl/as/cmd/asctl/resource"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

func hostVerbs() []verb {
	host := []argument{nameIn("name", resource.Hosts)}
	return []verb{
		{
			name: "cordon", short: "Keep new instances away from a host", long: "The instances on the host stay.",
			examples: []string{"host cordon sim/h1"},
			method:   "CordonHost", args: host, done: "cordoned",
		},
		{
			name: "uncordon", short: "Let new instances be placed on a host again", long: "This also ends a drain.",
			examples: []string{"host uncordon sim/h1"},
			method:   "UncordonHost", args: host, done: "uncordoned",
		},
		{
			name: "drain", short: "Cordon a host and replace its instances on other hosts",
			long: "Each group replaces as many instances at a time as its maintenance settings allow.\n" +
				"Protected instances and those on standby stay unless --force is given. Hooks hold instances even then.\n" +
				"Volumes stay on the host: a replacement does not get their data. An exclusive group stays with its volumes.\n" +
				"With --for-reboot, --wait ends when all that can move has moved, and names what will be down. The host may then\n" +
				"be silent for 30 minutes before it counts as lost. Uncordon it after the reboot.",
			examples: []string{"host drain sim/h1 --reason 'new disk' --wait", "host drain sim/h1 --for-reboot --wait"},
			method:   "DrainHost", args: host,
			flags: []resource.Field{
				{Flag: "for-reboot", Path: "for_reboot", Usage: "the host comes back with its data, so what cannot move stays"},
				{Flag: "force", Path: "force", Usage: "from the deadline on, let instances leave that otherwise stay"},
				{Flag: "deadline", Path: "deadline", Usage: "when the host is to be empty; otherwise, the drain is reported as blocked"},
				{Flag: "parallel", Path: "parallel",
					Usage: "how many instances leave the host at a time (default: as many as their groups allow)"},
				{Flag: "reason", Path: "reason", Usage: "why the host is drained"},
			},
			show: showDrain("drained"),
		},
		{
			name: "cancel-drain", short: "Stop replacing the instances of a host", long: "The host stays cordoned.",
			examples: []string{"host cancel-drain sim/h1"},
			method:   "CancelHostDrain", args: host, done: "no longer drained, and still cordoned",
		},
		{
			name: "lost", short: "Say that a host is lost, and replace its instances on other hosts",
			long: "The service finds this out by itself if the health checks of the instances agree. When the host\n" +
				"responds again, what was replaced is removed there.",
			examples: []string{"host lost sim/h1"},
			method:   "LoseHost", args: host,
			flags: []resource.Field{
				{Flag: "fenced", Path: "fenced", Usage: "none of its machines runs any more, for example because its power is off"},
			},
			done: "lost",
		},
		{
			name: "forget", short: "Forget a host that its provider no longer reports",
			examples: []string{"host forget sim/h1"},
			method:   "ForgetHost", args: host, done: "forgotten",
		},
		{
			name: "remove", short: "Drain an added host, and then delete its record",
			long:     "The machine keeps Docker and the cluster's key. Until the host is empty, uncordon keeps it.",
			examples: []string{"host remove containers/h4 --wait"},
			method:   "DeleteHost", args: host, show: showDrain("removed"),
		},
		{
			name: "ssh-key", short: "Show the cluster's line for authorized_keys on added hosts",
			examples: []string{"host ssh-key"}, method: "EnsureHostSshKey",
			show: func(_ context.Context, c *call, m proto.Message) error {
				if c.Flags.FormatGiven {
					return c.Printer().One(m, nil)
				}
				_, err := fmt.Fprintln(c.Out, m.(*pb.HostSshKey).AuthorizedKeysLine)
				return err
			},
		},
	}
}

// showDrain shows a host whose drain has started or, with --wait, ended.
func showDrain(done string) func(context.Context, *call, proto.Message) error {
	return func(ctx context.Context, c *call, m proto.Message) error {
		if !c.Flags.Wait || c.Flags.DryRun {
			noteStaying(c, m.(*pb.Host))
			return c.ShowChanged(ctx, resource.Hosts, m, "is being "+done)
		}
		h, err := c.WaitForDrain(ctx, m.(*pb.Host))
		if err != nil {
			return err
		}
		if !h.Drain.GetForReboot() {
			return c.ShowChanged(ctx, resource.Hosts, h, done)
		}
		noteStaying(c, h)
		return c.ShowChanged(ctx, resource.Hosts, h, "is ready for its reboot")
	}
}

// noteStaying names what will be down while the host reboots.
func noteStaying(c *call, h *pb.Host) {
	for _, sentence := range h.Drain.GetStaying() {
		c.Note("%s", sentence)
	}
}
