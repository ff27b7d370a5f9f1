package command

import (
	"errors"

	"github.com/spf13/cobra"

	"github.com/asctl/as/cmd/asctl/app"
)

// passesExitCode is the annotation of verbs that exit with the code of a remote command.
const passesExitCode = "passes-exit-code"

// passExitCode is part of the setup of such a verb. Its own failures then have codes that commands rarely use.
func passExitCode(c *call) { c.command.Annotations = map[string]string{passesExitCode: "true"} }

// commandExit returns the error that makes asctl exit silently with the code of a remote command.
func commandExit(code int32) error {
	if code == 0 {
		return nil
	}
	return app.Exit{Code: int(code)}
}

// exitStatus returns the exit code for the error of a command line.
func exitStatus(c *cobra.Command, err error) int {
	_, chosen := errors.AsType[app.Exit](err)
	if err == nil || chosen || c.Annotations[passesExitCode] == "" {
		return app.ExitCode(err)
	}
	return app.ExitOwnFailure
}
