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
	// conformRequests is the budget of an hour. The tests do not repeat a call that it refuses.
	conformRequests = 7200
)

// conformCommands tests a file of commands. The variables of the specification are those of the program, and secrets names
// further ones that asctl passes on.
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
