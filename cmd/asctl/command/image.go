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

	"github.com/asctl/as/cmd/asctl/app"
	"github.com/asctl/as/cmd/asctl/compose/translate"
	"github.com/asctl/as/cmd/asctl/image"
	"github.com/asctl/as/cmd/asctl/resource"
	"github.com/asctl/as/internal/autoscaling"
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
	pushed, err := c.Push(ctx, c.Namespace(), name, found)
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
		return c.Docker().Save(ctx, o.image)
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
