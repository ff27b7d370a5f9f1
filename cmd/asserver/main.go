// Command asserver is a node of an AS cluster.
package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"syscall"
	_ "time/tzdata" // schedules name IANA time zones, which a host may lack

	"github.com/spf13/cobra"

	"github.com/asctl/as/cmd/asserver/config"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers/compute/process"
	"github.com/asctl/as/internal/server"
	"github.com/asctl/as/internal/sys/heap"
	"github.com/asctl/as/internal/sys/version"
)

func main() {
	// An instance of the process provider starts as asserver and then executes its own command, so this comes first.
	if process.IsStarter(os.Args) {
		process.RunStarter(os.Args)
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	if err := command().ExecuteContext(ctx); err != nil {
		fmt.Fprintln(os.Stderr, "asserver:", err)
		os.Exit(exitCode(err))
	}
}

// secondSignal returns a channel for the signals that follow the one that has ended ctx.
func secondSignal(ctx context.Context) <-chan os.Signal {
	signals := make(chan os.Signal, 1)
	context.AfterFunc(ctx, func() { signal.Notify(signals, os.Interrupt, syscall.SIGTERM) })
	return signals
}

// usageError is a mistake in the flags, the environment or the configuration file.
type usageError struct{ error }

// exitRemoved is the exit code of a node that was removed from its cluster. Starting it again does not help.
const exitRemoved = 78

func exitCode(err error) int {
	var usage usageError
	switch {
	case errors.As(err, &usage):
		return 2
	case server.IsRemoved(err):
		return exitRemoved
	}
	return 1
}

func command() *cobra.Command {
	var c config.Config
	root := &cobra.Command{
		Use:   "asserver",
		Short: "A node of an AS cluster",
		Long: "asserver runs a node of an AS cluster.\n\nEvery flag is also a key of the configuration file and an environment variable: grpc-addr is\n" +
			"--grpc-addr and ASSERVER_GRPC_ADDR. A flag wins over the environment, the environment over the file.",
		Example:       "  asserver --dev\n  asserver --dev --docker\n  asserver --config node1.yaml",
		Version:       version.String(),
		SilenceErrors: true, SilenceUsage: true,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			// SIGHUP never ends a node. It is caught rather than ignored, which child processes would inherit.
			reload := make(chan os.Signal, 1)
			signal.Notify(reload, syscall.SIGHUP)
			// Ctrl-C also ends a program such as tee that reads the log. The node must still stop in order.
			signal.Notify(make(chan os.Signal, 1), syscall.SIGPIPE)
			if err := c.Load(cmd.Flags()); err != nil {
				return usageError{err}
			}
			log, err := c.Logger()
			if err != nil {
				return usageError{err}
			}
			for _, name := range c.UnknownVariables(cmd.Flags()) {
				log.Warn("environment variable is not a setting", "name", name)
			}
			for _, err := range c.Mistakes() {
				log.Warn("configuration has a mistake", "error", err)
			}
			if err := c.Server.CheckBackupDirectory(); err != nil {
				log.Warn("backups will fail", "error", err)
			}
			c.Server.Reload = reload
			c.Server.StopNow = secondSignal(cmd.Context())
			defer heap.Manage()()
			node, err := server.New(c.Server, log)
			if err != nil {
				return err
			}
			return node.Run(cmd.Context())
		},
	}
	root.AddCommand(authResetCommand())
	c.Register(root.Flags())
	root.SetFlagErrorFunc(func(_ *cobra.Command, err error) error { return usageError{err} })
	root.AddCommand(validateCommand(), bootstrapCommand(), recoverCommand(), exampleAppCommand(), versionCommand())
	root.CompletionOptions.HiddenDefaultCmd = true
	return root
}

func versionCommand() *cobra.Command {
	var level bool
	show := &cobra.Command{
		Use: "version", Short: "Show the version", Args: cobra.NoArgs,
		Run: func(cmd *cobra.Command, _ []string) {
			if level {
				fmt.Fprintln(cmd.OutOrStdout(), fsm.StateLevel)
				return
			}
			fmt.Fprintln(cmd.OutOrStdout(), "asserver version", version.String())
		},
	}
	show.Flags().BoolVar(&level, "state-level", false, "show only the highest state level that this version knows")
	return show
}
