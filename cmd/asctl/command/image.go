package command

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path"
	"strings"

	"github.com/distribution/reference"
	"google.golang.org/grpc/status"

	"github.com/asctl/as/cmd/asctl/app"
	"github.com/asctl/as/cmd/asctl/compose/translate"
	"github.com/asctl/as/cmd/asctl/image"
	"github.com/asctl/as/cmd/asctl/output"
	"github.com/asctl/as/cmd/asctl/resource"
	"github.com/asctl/as/internal/autoscaling"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// pushOptions are the command line of image push.
type pushOptions struct{ image, archive, name string }

func pushImageVerb() verb {
	var o pushOptions
	read := func(_ *call, words []string) error {
		o.image = words[0]
		return nil
	}
	return verb{
		name: "push", short: "Send an image to the cluster, and print the name by which configurations run it",
		long: `IMAGE is an image of the Docker on this computer or, with --archive, one of the archive's tags. Only the layers
that the namespace lacks are sent, so the same command continues an interrupted push.

The name is as.internal/NAMESPACE/NAME:HASH. An equal image gets the same name, and only its namespace can run it. An
image that nothing names is deleted after a day.`,
		examples: []string{"image push shop:latest", "image push --archive shop.tar --name web"},
		args:     []argument{{label: "IMAGE", optional: true, read: read}},
		setup: func(c *call) {
			flags := c.command.Flags()
			flags.StringVar(&o.archive, "archive", "", "read the image from a `file` of docker save, or - for standard input")
			flags.StringVar(&o.name, "name", "", "the image's `name` in the cluster (default: the last part of IMAGE)")
		},
		check: func(*call) error {
			if o.image == "" && o.archive == "" {
				return errors.New("expected IMAGE or --archive FILE")
			}
			return nil
		},
		run: func(ctx context.Context, c *call) error { return pushImage(ctx, c, o) },
	}
}

func pushImage(ctx context.Context, c *call, o pushOptions) error {
	archive, err := o.open(ctx, c)
	if err != nil {
		return err
	}
	defer archive.Close()
	tag := o.image
	if o.archive == "" {
		tag = "" // it was saved by its id
	}
	found, err := archive.Image(tag)
	if err != nil {
		return o.aboutArchive(err)
	}
	name, err := o.repository(archive)
	if err != nil {
		return err
	}
	pushed, err := c.push(ctx, c.Namespace(), name, found)
	if err != nil {
		return err
	}
	if c.Flags.FormatGiven {
		return c.ShowChanged(ctx, resource.PushedImages, pushed, "pushed")
	}
	_, err = fmt.Fprintln(c.Out, pushed.Reference)
	return err
}

func (o pushOptions) open(ctx context.Context, c *call) (*image.Archive, error) {
	if o.archive == "" {
		return c.docker().Save(ctx, o.image)
	}
	from := io.Reader(struct{ io.Reader }{c.In}) // it is not the archive's to close
	if o.archive != "-" {
		f, err := os.Open(c.Path(o.archive))
		if err != nil {
			return nil, app.FileError(o.archive, err)
		}
		from = f
	}
	archive, err := image.Open(from)
	return archive, o.aboutArchive(err)
}

func (o pushOptions) aboutArchive(err error) error {
	if err == nil || o.archive == "" {
		return err
	}
	return app.Usagef("--archive %s: %s", o.archive, err)
}

// repository returns the NAME of the image in the cluster.
func (o pushOptions) repository(archive *image.Archive) (string, error) {
	name := o.name
	source := o.image
	if tags := archive.Tags(); source == "" && len(tags) > 0 {
		source = tags[0]
	}
	if named, err := reference.ParseNormalizedNamed(source); name == "" && err == nil {
		name = translate.ImageRepository(path.Base(named.Name()))
	}
	if name == "" {
		return "", app.Usagef("the image has no name: give it one with --name")
	}
	if err := autoscaling.ValidateImageRepository(name); err != nil {
		return "", app.Usagef("--name%s", strings.TrimPrefix(err.Error(), "repository"))
	}
	return name, nil
}

func (c *call) docker() image.Docker {
	d := image.Docker{Directory: c.Dir, Environment: os.Environ()}
	if c.Environ != nil {
		d.Environment = c.Environ()
	}
	return d
}

// push sends an image to the namespace with that full name, and shows its progress.
func (c *call) push(ctx context.Context, namespace, name string, found *image.Image) (*pb.Image, error) {
	conn, err := c.Connect()
	if err != nil {
		return nil, err
	}
	line := &output.Progress{Out: c.Err, Terminal: c.ErrTerminal, Width: 80}
	if c.ErrTerminal {
		line.Width = c.Width()
	}
	push := image.Push{Namespace: namespace, Repository: name, DryRun: c.Flags.DryRun}
	push.Progress = func(p image.Progress) {
		text := fmt.Sprintf("%s: sending layer %d of %d", name, p.Sent+1, p.Missing)
		switch {
		case p.Missing == 0:
			return
		case p.Sent == p.Missing:
			text = name + ": the nodes copy the layers"
		case c.ErrTerminal:
			text += ", " + resource.ByteSize(p.Bytes) + " so far"
		}
		line.ShowText(text)
	}
	push.Retrying = func(err error) {
		line.Done()
		c.Note("%s: %s; trying again", name, status.Convert(err).Message())
	}
	pushed, progress, err := push.Run(ctx, conn, found)
	line.Done()
	switch {
	case err != nil:
		return nil, fmt.Errorf("push %s: %w", name, err)
	case c.Flags.DryRun:
		c.Note("%s: the cluster lacks %d of its layers", name, progress.Missing)
	case progress.Bytes == 0:
		c.Note("%s: the cluster has all layers of %s", name, pushed.Reference)
	default:
		c.Note("%s: sent %s of %s", name, resource.ByteSize(progress.Bytes), pushed.Reference)
	}
	return pushed, nil
}
