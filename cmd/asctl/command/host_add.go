package command

import (
	"cmp"
	"context"

	"github.com/asctl/as/cmd/asctl/resource"
	"github.com/asctl/as/cmd/asctl/setup"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

func hostAddVerb() verb {
	var target []string
	var provider string
	return verb{
		name: "add", short: "Add a Docker host over SSH",
		long: `asctl runs your ssh, and needs root, or sudo without a password. On Debian and Ubuntu it installs Docker and nftables
if they are missing. It lets the cluster's key reach the engine, without a shell, and waits until the host is READY.`,
		examples: []string{"host add root@10.0.0.14"},
		args:     []argument{targetsTo(&target, false)},
		method:   "CreateHost", request: &pb.CreateHostRequest{Host: &pb.Host{}},
		flags: []resource.Field{
			{Flag: "name", Path: "host_id", Usage: "name of the host (default: its own)"},
			{Flag: "zone", Path: "host.zone", Usage: "zone of the host (default: every zone)"},
			{Flag: "address", Path: "host.address",
				Usage: "IP address for published ports (default: the host's own address on its route to the nodes)"},
			{Flag: "label", Path: "host.labels", Usage: "label to choose the host by"},
			{Flag: "replace", Path: "replace", Usage: "the host was installed anew: fence the old one, and pin the new key and engine"},
			{Flag: "allow-public-address", Path: "allow_public_address", Usage: publicAddressUsage},
		},
		setup: func(c *call) {
			c.command.Flags().StringVar(&provider, "provider", "", "`name` of the provider (default: the only one of type docker)")
		},
		check: func(c *call) error { return checkName(cmp.Or(c.request.(*pb.CreateHostRequest).HostId, "own")) },
		run: func(ctx context.Context, c *call) error {
			c.Converges = true
			conn, err := c.Connect()
			if err != nil {
				return err
			}
			request := c.request.(*pb.CreateHostRequest)
			if provider != "" {
				request.Parent = "hosts/" + provider
			}
			return c.withinTimeout(ctx, func(ctx context.Context) error {
				host, err := setup.AddHost(ctx, c.terminal(c.Err), conn, target[0], request)
				if err != nil {
					return err
				}
				return c.ShowChanged(ctx, resource.Hosts, host, "added")
			})
		},
	}
}
