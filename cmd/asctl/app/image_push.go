package app

import (
	"context"
	"fmt"
	"os"

	"google.golang.org/grpc/status"

	"github.com/asctl/as/cmd/asctl/image"
	"github.com/asctl/as/cmd/asctl/output"
	"github.com/asctl/as/cmd/asctl/resource"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// Docker returns the user's docker, in the command's directory and environment.
func (a *App) Docker() image.Docker {
	d := image.Docker{Directory: a.Dir, Environment: os.Environ()}
	if a.Environ != nil {
		d.Environment = a.Environ()
	}
	return d
}

// Push sends an image to the namespace with that full name, and shows its progress.
func (a *App) Push(ctx context.Context, namespace, name string, found *image.Image) (*pb.Image, error) {
	conn, err := a.Connect()
	if err != nil {
		return nil, err
	}
	line := &output.Progress{Out: a.Err, Terminal: a.ErrTerminal, Width: 80}
	if a.ErrTerminal {
		line.Width = a.Width()
	}
	push := image.Push{Namespace: namespace, Repository: name, DryRun: a.Flags.DryRun}
	push.Progress = func(p image.Progress) {
		text := fmt.Sprintf("%s: sending layer %d of %d", name, p.Sent+1, p.Missing)
		switch {
		case p.Missing == 0:
			return
		case p.Sent == p.Missing:
			text = name + ": the nodes copy the layers"
		case a.ErrTerminal:
			text += ", " + resource.ByteSize(p.Bytes) + " so far"
		}
		line.ShowText(text)
	}
	push.Retrying = func(err error) {
		line.Done()
		a.Note("%s: %s; trying again", name, status.Convert(err).Message())
	}
	pushed, progress, err := push.Run(ctx, conn, found)
	line.Done()
	switch {
	case err != nil:
		return nil, fmt.Errorf("push %s: %w", name, err)
	case a.Flags.DryRun:
		a.Note("%s: the cluster lacks %d of its layers", name, progress.Missing)
	case progress.Bytes == 0:
		a.Note("%s: the cluster has all layers of %s", name, pushed.Reference)
	default:
		a.Note("%s: sent %s of %s", name, resource.ByteSize(progress.Bytes), pushed.Reference)
	}
	return pushed, nil
}
