package app

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/asctl/as/cmd/asctl/output"
)

// WillAsk reports whether Confirm asks. --yes and --dry-run answer in advance.
func (a *App) WillAsk() bool {
	return !a.Flags.Yes && !a.Flags.DryRun && a.InTerminal && a.ErrTerminal
}

// Confirm asks whether to do something that cannot be undone. It returns an error unless the person agrees, and if there
// is no terminal to ask on.
func (a *App) Confirm(ctx context.Context, question string) error {
	switch {
	case a.Flags.Yes || a.Flags.DryRun:
		return nil
	case !a.WillAsk():
		return Usagef("standard input is not a terminal; to confirm, add --yes: %s", output.Escape(question))
	}
	fmt.Fprintf(a.Err, "%s [y/N] ", output.Escape(question))
	answer := make(chan string, 1)
	// Reading from a terminal cannot be interrupted. The goroutine ends with the process, which follows soon.
	go func() {
		line, _ := bufio.NewReader(a.In).ReadString('\n')
		answer <- strings.ToLower(strings.TrimSpace(line))
	}()
	select {
	case <-ctx.Done():
		return ctx.Err()
	case line := <-answer:
		if line == "y" || line == "yes" {
			return nil
		}
		return errors.New("cancelled; nothing was changed")
	}
}
