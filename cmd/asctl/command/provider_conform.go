package command

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/encoding/protojson"

	"github.com/asctl/as/cmd/asctl/app"
	"github.com/asctl/as/cmd/asctl/client"
	"github.com/asctl/as/cmd/asctl/output"
	"github.com/asctl/as/cmd/asctl/resource"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/compute/plugin"
	"github.com/asctl/as/internal/providers/compute/plugin/conform"
	"github.com/asctl/as/internal/providers/contracttest"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// conformTimeout is how long a call to the plug-in may take.
const conformTimeout = 2 * time.Minute

// conformMachines is the default of --machines for a plugin.
const conformMachines = 20

func conformVerb() verb {
	address, zone, machines := "", "", uint(0)
	commands, secrets := "", []string(nil)
	return verb{
		name: "conform", short: "Test whether a plugin or a file of commands keeps the rules of compute providers",
		long: `ADDRESS is that of the plugin: unix://PATH, or HOST:PORT with --ca-cert, --client-cert and
--client-key. The tests make machines as a configuration with the same flags does, and remove them. They leave all
others alone.

With --commands and no ADDRESS, the tests rent machines through that file of the provider "cli", and stop at the
first failure. Its program runs on this computer, and gets only PATH, HOME, --env and --secret.

Exit codes: 0 it keeps all rules that could be tested, 1 it breaks one, 6 it does not respond.`,
		examples: []string{
			"provider conform unix:///run/as/plugin.sock --port 8080 -- asserver example-app",
			"provider conform --commands lxc.yaml --image debian",
		},
		request: &pb.Configuration{},
		flags: slices.DeleteFunc(slices.Clone(resource.Configurations.Fields), func(f resource.Field) bool {
			return f.Flag == "provider"
		}),
		args: []argument{
			{label: "ADDRESS", optional: true, read: func(_ *call, words []string) error { address = words[0]; return nil }},
			commandAfterDashes(),
		},
		setup: func(c *call) {
			c.command.Flags().StringVar(&zone, "zone", "default", "`zone` of the machines, if the plugin has no hosts")
			c.command.Flags().UintVar(&machines, "machines", 0,
				"`number` of machines that run at once in one of the tests (default 20, or 3 with --commands)")
			c.command.Flags().StringVar(&commands, "commands", "", "`file` of commands to test, instead of a plugin")
			c.command.Flags().StringArrayVar(&secrets, "secret", nil,
				"`name` of an environment variable with a credential for the program of --commands; may be repeated")
		},
		run: func(ctx context.Context, c *call) error {
			if (address == "") == (commands == "") {
				return app.Usagef("expected either the ADDRESS of a plugin or --commands FILE")
			}
			spec, err := machineSpec(c.request.(*pb.Configuration))
			if err != nil {
				return err
			}
			spec.Zone = zone
			if commands != "" {
				return c.conformCommands(ctx, commands, secrets, spec, cmp.Or(int(machines), conformServers))
			}
			settings, err := c.pluginSettings(address)
			if err != nil {
				return app.Usage(err)
			}
			return c.reportConformance(func(ended func(contracttest.Outcome)) error {
				return conform.Run(ctx, settings, spec, cmp.Or(int(machines), conformMachines), ended)
			})
		},
	}
}

// pluginSettings returns the way to connect to a plug-in. The certificates are those that connect to the cluster.
func (c *call) pluginSettings(address string) (*plugin.Settings, error) {
	s := &plugin.Settings{Address: address, Timeout: conformTimeout}
	if !strings.HasPrefix(address, "unix:") {
		files := c.TLSFiles()
		s.TLS.CAFile, s.TLS.CertFile, s.TLS.KeyFile = files.Authority, files.Certificate, files.Key
		if client.IsPEM(files.Authority + files.Certificate + files.Key) {
			return nil, errors.New("for a plug-in, --ca-cert, --client-cert and --client-key must name files")
		}
		if !s.TLS.Complete() {
			return nil, errors.New("a plug-in that is not at unix://PATH needs --ca-cert, --client-cert and --client-key")
		}
	}
	return s, errors.Join(s.Validate(1)...)
}

// reportConformance runs tests, and prints each outcome and the totals.
func (c *call) reportConformance(run func(ended func(contracttest.Outcome)) error) error {
	passed, failed := 0, 0
	skipped := map[string]int{} // by reason
	err := run(func(o contracttest.Outcome) {
		switch {
		case len(o.Failures) > 0:
			failed++
			fmt.Fprintf(c.Out, "FAILED  %s\n        %s\n", o.Test, output.Escape(strings.Join(o.Failures, "\n        ")))
		case o.Skipped != "":
			skipped[o.Skipped]++
		default:
			passed++
			fmt.Fprintf(c.Out, "ok      %s\n", o.Test)
		}
	})
	if providers.ClassOf(err) == providers.Unavailable {
		return app.Exit{Code: app.ExitUnavailable, Err: err}
	}
	if err != nil {
		return err
	}
	fmt.Fprintf(c.Out, "%d passed, %d failed\n", passed, failed)
	for _, reason := range slices.Sorted(maps.Keys(skipped)) {
		fmt.Fprintf(c.Out, "%d skipped: %s\n", skipped[reason], output.Escape(reason))
	}
	if failed > 0 {
		return app.Exit{Code: app.ExitError}
	}
	return nil
}

// machineSpec returns the specification that a provider gets for instances of the configuration.
func machineSpec(c *pb.Configuration) (providers.MachineSpec, error) {
	spec := providers.MachineSpec{
		Group: "namespaces/default/groups/conform", Image: c.Image, Command: c.Command, Args: c.Args, Env: c.Env,
		CPUMillis: c.CpuMillis, MemoryMiB: c.MemoryMib, BandwidthMbps: c.BandwidthMbps, Ports: c.Ports, UserData: c.UserData,
		Labels: c.Labels, StopTimeout: c.StopTimeout.AsDuration(),
	}
	if len(c.InstanceTypes) > 0 {
		spec.InstanceType = c.InstanceTypes[0].Type
	}
	for _, d := range c.Disks {
		spec.Disks = append(spec.Disks, providers.Disk{SizeGiB: d.SizeGib, Type: d.Type})
	}
	if c.ProviderConfig == nil {
		return spec, nil
	}
	var err error
	spec.Config, err = protojson.Marshal(c.ProviderConfig)
	return spec, err
}
