package command

import (
	"context"
	"fmt"

	"github.com/asctl/as/cmd/asctl/app"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/compute/cli"
	"github.com/asctl/as/internal/providers/compute/cli/conform"
	"github.com/asctl/as/internal/providers/contracttest"
	"github.com/asctl/as/internal/trust/secret"
)

const (
	// conformServers is the default of --machines for a file of commands, whose machines cost money.
	conformServers = 3
	// conformRequests is the provider's limit of requests per hour. The tests do not retry a call that exceeds it.
	conformRequests = 7200
)

// conformCommands runs the provider conformance tests on a file of commands, which drives a cloud's command-line program.
// spec.Env goes to that program, not to the machines. secrets names further variables that it gets from asctl's environment.
func (c *call) conformCommands(ctx context.Context, file string, secrets []string, spec providers.MachineSpec, many int) error {
	settings := &cli.Settings{Commands: file, Env: spec.Env, Secrets: map[string]secret.Source{}}
	settings.SetDefaults()
	settings.Timeout = conformTimeout
	settings.RequestsPerHour = conformRequests
	for _, name := range secrets {
		settings.Secrets[name] = secret.Source{Env: name}
	}
	spec.Env = nil
	suite, err := conform.New(settings, spec, many)
	if err != nil {
		return app.Usage(err)
	}
	fmt.Fprintf(c.Out, "These tests rent machines, up to %d at a time, and delete them. The cloud may bill each one.\n", max(many, 2))
	return c.reportConformance(func(ended func(contracttest.Outcome)) error { return suite.Run(ctx, ended) })
}
