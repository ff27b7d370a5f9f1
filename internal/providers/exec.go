package providers

import (
	"context"
	"io"
)

// Executor is implemented by compute providers that run further commands in a running machine.
// Exec copies all output and returns the exit code, or Failed if the command cannot start. The end of ctx closes the
// command's input, and need not stop it. The caller must end ctx, also after the exit.
type Executor interface {
	Exec(ctx context.Context, host, instance string, options ExecOptions) (int32, error)
}

// ExecOptions are a command and its streams.
type ExecOptions struct {
	Command        []string
	User           string // USER or USER:GROUP; empty: that of the machine's program
	Terminal       bool
	Rows, Columns  uint
	Stdout, Stderr io.Writer
	// Input runs in a goroutine of its own, and returns at the end of the input.
	Input func(stdin io.Writer, resize func(rows, columns uint))
	// Check marks a command that is repeated, and has neither Input nor Terminal. It starts only when its earlier runs
	// have ended. Exec returns at the end of ctx or at a failed write, and the provider then kills the command if it can.
	Check bool
}
