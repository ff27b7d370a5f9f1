package docker

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"io"
	"time"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/client"
)

// followJob returns the whole output of a running job. It adds what the engine leaves out of a followed log: before
// version 23, it may stop at the container's exit with lines unsent. The log is opened again right at the exit, because
// an open one survives the removal.
func (e *engine) followJob(ctx context.Context, c *container.InspectResponse) (io.ReadCloser, error) {
	ctx, cancel := context.WithCancel(ctx)
	open := func(follow bool) (io.ReadCloser, error) {
		return e.client().ContainerLogs(ctx, c.ID, client.ContainerLogsOptions{
			ShowStdout: true, ShowStderr: true, Timestamps: true, Follow: follow, Tail: "all",
		})
	}
	head, err := open(true)
	if err != nil {
		cancel()
		return nil, err
	}
	reopened := make(chan io.Reader, 1)
	go func() { // ends with ctx, which also closes the log
		defer close(reopened)
		e.awaitExit(ctx, c.ID)
		if whole, err := open(false); err == nil {
			reopened <- whole
		}
	}()
	r, w := io.Pipe()
	go func() { // ends with the logs, or when r is closed
		defer cancel()
		defer func() { _ = head.Close() }()
		sent, err := copyMessages(w, head, position{})
		if err != nil {
			cancel()
		}
		if whole := <-reopened; whole != nil && err == nil {
			_, err = copyMessages(w, whole, sent)
		}
		w.CloseWithError(err)
	}()
	return r, nil
}

// position is the place in a log after the count-th message in a row with that time. Unlike a number of bytes, it stays
// valid when a rotation drops the start of the log.
type position struct {
	time   time.Time
	count  int
	latest time.Time // of all messages until then: those of the two streams are not in order
}

// copyMessages writes the text of the messages that follow a position, and returns the position after the last one.
func copyMessages(w io.Writer, log io.Reader, after position) (at position, _ error) {
	r := bufio.NewReader(log)
	isNew := false
	for { // ends with the log
		message, err := nextMessage(r, false)
		if errors.Is(err, io.EOF) {
			return at, nil
		}
		if err != nil {
			return at, err
		}
		stamp, text, _ := bytes.Cut(message, []byte(" "))
		written, err := time.Parse(time.RFC3339Nano, string(stamp))
		if err != nil { // errors of the engine have no time
			continue
		}
		if at.count == 0 && written.After(after.latest) { // a rotation has dropped the position
			isNew = true
		}
		if !written.Equal(at.time) {
			at = position{time: written, latest: at.latest}
		}
		if written.After(at.latest) {
			at.latest = written
		}
		at.count++
		if isNew {
			if _, err := w.Write(text); err != nil {
				return at, err
			}
		}
		if written.Equal(after.time) && at.count == after.count {
			isNew = true
		}
	}
}
