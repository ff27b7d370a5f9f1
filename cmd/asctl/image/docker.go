package image

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"
	"time"
)

// stopTimeout is how long docker may take to end a build after Ctrl-C.
const stopTimeout = 10 * time.Second

// Docker runs the user's docker command, with the engine and the builder that the user has chosen for it.
type Docker struct {
	// Directory is the working directory; empty: that of asctl. Environment is nil for that of asctl.
	Directory   string
	Environment []string
}

func (d Docker) command(ctx context.Context, args ...string) *exec.Cmd {
	c := exec.CommandContext(ctx, "docker", args...)
	c.Dir = d.Directory
	c.Env = d.Environment
	c.Cancel = func() error { return c.Process.Signal(os.Interrupt) }
	c.WaitDelay = stopTimeout
	return c
}

// Run runs a command whose output people read.
func (d Docker) Run(ctx context.Context, input io.Reader, output io.Writer, args ...string) error {
	c := d.command(ctx, args...)
	c.Stdin = input
	c.Stdout = output
	c.Stderr = output
	return withCause(ctx, c.Run(), "")
}

// pipe runs a command whose output is data. The error has what it has printed besides.
func (d Docker) pipe(ctx context.Context, to io.Writer, args ...string) error {
	var problem bytes.Buffer
	c := d.command(ctx, args...)
	c.Stdout = to
	c.Stderr = &problem
	err := c.Run()
	return withCause(ctx, err, strings.TrimSpace(problem.String()))
}

func withCause(ctx context.Context, err error, printed string) error {
	switch {
	case err == nil:
		return nil
	case ctx.Err() != nil:
		return ctx.Err()
	case errors.Is(err, exec.ErrNotFound):
		return errors.New("the command docker is not installed on this computer")
	case printed != "":
		return errors.New(printed)
	}
	return err
}

// Save returns an archive of one image, without its tags. Podman would take a second name for a tag of the first image.
func (d Docker) Save(ctx context.Context, name string) (*Archive, error) {
	id, err := d.resolve(ctx, name)
	if err != nil {
		return nil, fmt.Errorf("image %s: %w", name, err)
	}
	file, err := spool(func(to io.Writer) error { return d.pipe(ctx, to, "image", "save", id) })
	if err != nil {
		return nil, fmt.Errorf("docker save: %w", err)
	}
	return openFile(file)
}

// resolve returns the id of the image that docker run would take for the name. docker save would take all its tags.
func (d Docker) resolve(ctx context.Context, name string) (string, error) {
	var id bytes.Buffer
	err := d.pipe(ctx, &id, "image", "inspect", "--format", "{{.Id}}", "--", name)
	return strings.TrimSpace(id.String()), err
}

// Untag removes tags, also after ctx has ended. One that stays does no harm.
func (d Docker) Untag(ctx context.Context, tags ...string) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), stopTimeout)
	defer cancel()
	_ = d.pipe(ctx, io.Discard, append([]string{"image", "rm"}, tags...)...)
}
