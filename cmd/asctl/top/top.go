// Package top is the screen of "asctl top": groups, the instances of one group, and activities. It only reads.
package top

import (
	"context"
	"errors"
	"fmt"
	"io"
	"sync"
	"time"

	tea "charm.land/bubbletea/v2"

	"github.com/asctl/as/cmd/asctl/client"
)

// Options say what is shown, and where.
type Options struct {
	// Namespace is an id, or resource.AllNamespaces.
	Namespace string
	// Group is the full name of the group to open. Empty: the list of groups.
	Group string
	In    io.Reader
	Out   io.Writer
	// Width is the number of columns of a printed frame.
	Width int
	Color bool
	Env   func(string) string
	Now   func() time.Time
}

const (
	// printedHeight bounds a printed frame, since each group in it costs requests.
	printedHeight = 60
	// backlogWait is how long a printed frame waits for past events. The stream does not mark their end.
	backlogWait = 500 * time.Millisecond
)

// Print writes one frame.
func Print(ctx context.Context, conn *client.Cluster, o Options) error {
	m := newModel(ctx, conn, o, printedHeight)
	m.printed = true
	if err := m.load(); err != nil {
		return err
	}
	if o.Group == "" {
		m.feed.fail(m.feed.follow(ctx, conn, o.Namespace, backlogWait))
	}
	_, err := fmt.Fprintln(o.Out, m.frame())
	return err
}

// Run shows the screen until the user quits or ctx ends. It returns the error of the first read, and shows later ones.
func Run(ctx context.Context, conn *client.Cluster, o Options) error {
	var watching sync.WaitGroup
	defer watching.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	m := newModel(ctx, conn, o, 24)
	if err := m.load(); err != nil {
		return err
	}
	watching.Go(func() { m.feed.run(ctx, conn, o.Namespace) })
	program := tea.NewProgram(m, tea.WithInput(o.In), tea.WithOutput(o.Out), tea.WithoutSignalHandler(), tea.WithFPS(20))
	defer context.AfterFunc(ctx, program.Quit)()
	_, err := program.Run()
	return errors.Join(err, ctx.Err())
}
