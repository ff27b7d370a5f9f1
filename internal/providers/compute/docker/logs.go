package docker

import (
	"context"
	"fmt"
	"io"
	"strconv"
	"strings"

	"github.com/containerd/errdefs"
	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/client"

	"github.com/asctl/as/internal/providers"
)

// readLog returns the output of the instance's container, or what was kept of it at its removal.
func (e *engine) readLog(ctx context.Context, instance string, options providers.LogOptions) (providers.Log, error) {
	looking, cancel := context.WithTimeout(ctx, outputTimeout) // ctx may never end, and callers read one log after the other
	defer cancel()
	h, err := e.look(looking, instance)
	if err != nil && looking.Err() != nil && ctx.Err() == nil {
		err = providers.Errorf(providers.Unavailable, "host %s does not respond within %s", e.host, outputTimeout)
	}
	followsJob := err == nil && options.Follow && h.container != nil && isJob(h.container.Config.Labels)
	if followsJob {
		h.container, err = e.awaitStart(ctx, h.container.ID)
	}
	if err != nil {
		return providers.Log{}, err
	}
	if h.container != nil {
		var output io.ReadCloser
		fromStart := options.Tail < 0 && options.Since.IsZero() && !options.Timestamps
		if followsJob && fromStart && h.container.State.Running {
			output, err = e.followJob(ctx, h.container)
		} else {
			output, err = e.openOutput(ctx, h.container, options)
		}
		switch {
		case err == nil:
			return providers.Log{ReadCloser: output, Timestamps: options.Timestamps}, nil
		case errdefs.IsNotImplemented(err):
			return providers.Log{}, providers.Errorf(providers.NotFound, "host %s has no output of %s: %w", e.host, instance, err)
		case !errdefs.IsNotFound(err) && !errdefs.IsConflict(err): // else it is being removed
			return providers.Log{}, e.failed(err, "read the output of %s", instance)
		}
	}
	end, err := e.readRemoved(ctx, instance, options)
	if err != nil {
		return providers.Log{}, err
	}
	if options.Timestamps {
		end = end.withTimes()
	}
	text := strings.NewReader(end.text(options.Tail, options.Since))
	return providers.Log{ReadCloser: io.NopCloser(text), Timestamps: options.Timestamps}, nil
}

// openOutput opens the engine's log of a container. The engine follows it until the container ends.
func (e *engine) openOutput(ctx context.Context, c *container.InspectResponse, options providers.LogOptions) (io.ReadCloser, error) {
	request := client.ContainerLogsOptions{ShowStdout: true, ShowStderr: true, Follow: options.Follow, Tail: "all"}
	if options.Tail >= 0 {
		request.Tail = strconv.Itoa(options.Tail)
	}
	if since := options.Since; since.Unix() > 0 {
		request.Since = fmt.Sprintf("%d.%09d", since.Unix(), since.Nanosecond())
	}
	request.Timestamps = options.Timestamps
	output, err := e.client().ContainerLogs(ctx, c.ID, request)
	if err == nil && options.Timestamps {
		return newTimedLines(output, c.Config.Tty), nil
	}
	if err != nil || c.Config.Tty {
		return output, err
	}
	return &frames{ReadCloser: output}, nil
}

// frames reads the contents of frames.
type frames struct {
	io.ReadCloser
	left uint32 // of the present frame
}

func (f *frames) Read(p []byte) (int, error) {
	for f.left == 0 { // ends at the next frame with content, or at the end of the output
		size, err := frameSize(f.ReadCloser)
		if err != nil {
			return 0, err
		}
		f.left = size
	}
	n, err := f.ReadCloser.Read(p[:min(len(p), int(f.left))])
	f.left -= uint32(n)
	return n, err
}
