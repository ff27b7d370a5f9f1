package main

import (
	"errors"
	"fmt"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/asctl/as/cmd/asserver/config"
	"github.com/asctl/as/internal/server"
)

func validateCommand() *cobra.Command {
	var c config.Config
	var strict bool
	// Each of these flags is also a key of the file. --strict is not, since a node would reject that key.
	settings := pflag.NewFlagSet("settings", pflag.ContinueOnError)
	c.Register(settings)
	validate := &cobra.Command{
		Use:   "validate --config FILE",
		Short: "Check a configuration file and start nothing",
		Args:  cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			warnings, err := checkConfig(&c, settings)
			for _, warning := range warnings {
				fmt.Fprintf(cmd.ErrOrStderr(), "warning: %v\n", warning)
			}
			if err != nil {
				return err
			}
			if strict && len(warnings) > 0 {
				return fmt.Errorf("%s has warnings, which --strict does not allow", c.File)
			}
			fmt.Fprintf(cmd.OutOrStdout(), "%s is valid\n", c.File)
			return nil
		},
	}
	validate.Flags().AddFlagSet(settings)
	validate.Flags().BoolVar(&strict, "strict", false, "fail on warnings, too")
	return validate
}

// checkConfig loads the configuration. It returns what a node would warn of, and what keeps one from starting.
func checkConfig(c *config.Config, settings *pflag.FlagSet) (warnings []error, err error) {
	if err := c.Load(settings); err != nil {
		return nil, err
	}
	if c.File == "" {
		return nil, usageError{errors.New("validate: --config FILE is required")}
	}
	if _, err := c.Logger(); err != nil {
		return nil, err
	}
	for _, name := range c.UnknownVariables(settings) {
		warnings = append(warnings, fmt.Errorf("the environment variable %s is not a setting", name))
	}
	if err := c.Server.CheckBackupDirectory(); err != nil { // the file may be for another machine
		warnings = append(warnings, err)
	}
	var failures []error
	for _, err := range c.Mistakes() {
		if errors.As(err, new(server.ListenerError)) {
			failures = append(failures, err)
		} else {
			warnings = append(warnings, err)
		}
	}
	return warnings, errors.Join(failures...)
}
