package app

import (
	"cmp"
	"context"
	"errors"
	"io"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/protobuf/proto"

	"github.com/asctl/as/cmd/asctl/client"
	"github.com/asctl/as/cmd/asctl/output"
	"github.com/asctl/as/cmd/asctl/resource"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

const (
	// watchSettle is the pause after an event, so that a burst of events causes one read.
	watchSettle = 150 * time.Millisecond
	// watchInterval is the time between two reads without an event. Ages change meanwhile, and an event may have been
	// missed while no node answered.
	watchInterval = 5 * time.Second
)

// Watch shows the resources that read returns until ctx ends, and reads them again after each event of the group, or else
// the namespace, in the full name. On a terminal it redraws them; elsewhere it prints those that changed.
func (a *App) Watch(ctx context.Context, name string, k *resource.Kind, read func(context.Context) ([]proto.Message, error)) error {
	conn, err := a.Connect()
	if err != nil {
		return err
	}
	ctx, cancel := a.withTimeout(ctx)
	changed := make(chan struct{}, 1)
	failed := make(chan error, 1)
	followed := make(chan struct{})
	defer func() { cancel(); <-followed }()
	go func() {
		defer close(followed)
		namespace := cmp.Or(resource.NamespaceIn(name), a.Flags.Namespace)
		request := &pb.WatchEventsRequest{Namespace: namespace, Group: resource.GroupIn(name), AfterIndex: -1}
		failed <- conn.Follow(ctx, request, func(*pb.Event) error {
			select {
			case changed <- struct{}{}:
			default: // a read is due already
			}
			return nil
		})
	}()
	v := watchView{app: a, kind: k, seen: map[string]proto.Message{}}
	for {
		items, err := read(ctx)
		if err == nil {
			err = v.show(items)
		}
		if err == nil {
			err = waitForChange(ctx, changed, failed)
		}
		if ctx.Err() != nil {
			err = ctx.Err()
		}
		if err != nil {
			return a.timedOut(err)
		}
	}
}

func waitForChange(ctx context.Context, changed <-chan struct{}, failed <-chan error) error {
	timer := time.NewTimer(watchInterval)
	defer timer.Stop()
	select {
	case <-ctx.Done():
		return ctx.Err()
	case err := <-failed:
		return err
	case <-timer.C:
		return nil
	case <-changed:
		return client.Sleep(ctx, watchSettle)
	}
}

// withTimeout returns a context that ends after --timeout, if the command line has it.
func (a *App) withTimeout(ctx context.Context) (context.Context, context.CancelFunc) {
	if a.Flags.Timeout > 0 {
		return context.WithTimeout(ctx, a.Flags.Timeout)
	}
	return context.WithCancel(ctx)
}

// Follow calls each for every event until ctx ends, --timeout has passed, or each returns an error.
func (a *App) Follow(ctx context.Context, request *pb.WatchEventsRequest, each func(*pb.Event) error) error {
	conn, err := a.Connect()
	if err != nil {
		return err
	}
	ctx, cancel := a.withTimeout(ctx)
	defer cancel()
	return a.timedOut(conn.Follow(ctx, request, each))
}

// timedOut gives the error of a command that --timeout ended its exit code, and returns other errors unchanged.
func (a *App) timedOut(err error) error {
	if errors.Is(err, context.DeadlineExceeded) && a.Flags.Timeout > 0 {
		return Exit{Code: ExitTimedOut}
	}
	return err
}

// Stream calls use with each message of the stream that open opens, until it ends or --timeout has passed.
func Stream[T any](
	ctx context.Context, a *App, open func(context.Context, grpc.ClientConnInterface) (grpc.ServerStreamingClient[T], error),
	use func(*T) error,
) error {
	conn, err := a.Connect()
	if err != nil {
		return err
	}
	ctx, cancel := a.withTimeout(ctx)
	defer cancel()
	stream, err := open(ctx, conn)
	for err == nil {
		var m *T
		if m, err = stream.Recv(); err == nil {
			err = use(m)
		}
	}
	if errors.Is(err, io.EOF) {
		return nil
	}
	if deadline, ok := ctx.Deadline(); ok && time.Until(deadline) <= 0 {
		<-ctx.Done() // the server's timer may have ended the stream before ours has fired
	}
	if ctx.Err() != nil {
		err = ctx.Err()
	}
	return a.timedOut(err)
}

// watchView remembers the resources that were shown.
type watchView struct {
	app    *App
	kind   *resource.Kind
	seen   map[string]proto.Message
	titled bool
}

func (v *watchView) show(items []proto.Message) error {
	changed := v.changes(items)
	p := v.app.Printer()
	if !v.app.AsDocument() && p.Format != output.Name && v.app.OutTerminal {
		if _, err := io.WriteString(v.app.Out, "\x1b[H\x1b[2J"); err != nil {
			return err
		}
		return p.List(nil, items, v.kind.Columns)
	}
	if v.app.AsDocument() {
		for _, m := range changed {
			if err := p.One(m, v.kind.Columns); err != nil {
				return err
			}
		}
		return nil
	}
	if len(changed) == 0 && v.titled {
		return nil
	}
	p.Style.NoHeader = v.titled || p.Style.NoHeader
	v.titled = true
	return p.List(nil, changed, output.Fixed(v.kind.Columns))
}

// changes returns the resources that are new or have changed, and notes those that are gone.
func (v *watchView) changes(items []proto.Message) []proto.Message {
	var changed []proto.Message
	current := map[string]proto.Message{}
	for _, m := range items {
		key := resource.Key(m)
		current[key] = m
		if before, ok := v.seen[key]; !ok || !proto.Equal(before, m) {
			changed = append(changed, m)
		}
	}
	for key := range v.seen {
		if _, ok := current[key]; !ok {
			v.app.Note("gone: %s/%s", v.kind.Noun, resource.ShortName(key))
		}
	}
	v.seen = current
	return changed
}
