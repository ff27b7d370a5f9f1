package docker

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"
	"time"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/client"

	"github.com/asctl/as/internal/autoscaling/phrase"
	"github.com/asctl/as/internal/providers/compute/lastwords"
)

const (
	// outputLimit is the number of bytes from the end of an output that a label keeps, and a reason is found in.
	outputLimit = 64 << 10
	// outputTimeout keeps a logging driver that hangs from blocking a listing or a removal.
	outputTimeout = 10 * time.Second
	// hungLogsPause is how long reasons go without output after reading one has timed out.
	hungLogsPause = time.Minute
)

// spare returns a context for work on output, which a call can do without. It leaves the call at least half of its time.
func spare(ctx context.Context) (context.Context, context.CancelFunc) {
	return spareUpTo(ctx, outputTimeout)
}

func spareUpTo(ctx context.Context, timeout time.Duration) (context.Context, context.CancelFunc) {
	if deadline, ok := ctx.Deadline(); ok {
		timeout = min(timeout, time.Until(deadline)/2)
	}
	return context.WithTimeout(ctx, timeout)
}

// line is a line of output with its newline, or a part of a long one.
type line struct {
	UnixMilli int64  `json:"t"`
	Text      string `json:"s"`
}

// ending is the end of an output, with at most limit bytes of text.
type ending struct {
	lines []line
	size  int
	added int  // also those that were dropped
	limit int  // 0: outputLimit
	isCut bool // there was earlier output
}

func (e *ending) add(l line) {
	e.added++
	e.size += len(l.Text)
	if last := len(e.lines) - 1; last >= 0 && !strings.HasSuffix(e.lines[last].Text, "\n") {
		e.lines[last].Text += l.Text // the engine splits lines at 16 KiB
	} else {
		e.lines = append(e.lines, l)
	}
	limit := cmp.Or(e.limit, outputLimit)
	for e.size > limit { // each round drops text
		e.isCut = true
		first := &e.lines[0]
		n := min(len(first.Text), e.size-limit)
		first.Text, e.size = first.Text[n:], e.size-n
		if first.Text == "" {
			e.lines = e.lines[1:]
		}
	}
}

// text returns the last lines (tail < 0: all) that were not written before since.
func (e *ending) text(tail int, since time.Time) string {
	lines := e.lines
	if tail >= 0 {
		lines = lines[max(0, len(lines)-tail):]
	}
	var text strings.Builder
	for _, l := range lines {
		if since.IsZero() || l.UnixMilli >= since.UnixMilli() {
			text.WriteString(l.Text)
		}
	}
	return text.String()
}

// readEnding reads the last lines of a container's output. After an error it returns those that it got.
func (e *engine) readEnding(ctx context.Context, c *container.InspectResponse, lines, limit int) (ending, error) {
	end := ending{limit: limit}
	output, err := e.client().ContainerLogs(ctx, c.ID, client.ContainerLogsOptions{
		ShowStdout: true, ShowStderr: true, Timestamps: true, Tail: strconv.Itoa(lines),
	})
	if err != nil {
		return end, err
	}
	defer output.Close()
	for r := bufio.NewReader(output); err == nil; {
		var message []byte
		message, err = nextMessage(r, c.Config.Tty)
		stamp, text, _ := bytes.Cut(message, []byte(" "))
		if written, bad := time.Parse(time.RFC3339Nano, string(stamp)); bad == nil { // errors of the engine have no time
			end.add(line{written.UnixMilli(), string(text)})
		}
	}
	if errors.Is(err, io.EOF) {
		return end, nil
	}
	return end, err
}

// nextMessage returns the next frame, or the next line of a terminal, whose output has no frames.
func nextMessage(r *bufio.Reader, terminal bool) ([]byte, error) {
	if terminal {
		return r.ReadBytes('\n')
	}
	size, err := frameSize(r)
	if err != nil {
		return nil, err
	}
	return io.ReadAll(io.LimitReader(r, int64(size)))
}

// frameSize reads the eight bytes that a frame begins with: the stream, three zeros and the length.
func frameSize(r io.Reader) (uint32, error) {
	var header [8]byte
	_, err := io.ReadFull(r, header[:])
	return binary.BigEndian.Uint32(header[4:]), err
}

// lastWords returns a line from the end of a container's output as an addition to a reason, or "" if it cannot be read.
func (e *engine) lastWords(ctx context.Context, c *container.InspectResponse) string {
	const lines = 200 // a stack trace may follow the error
	e.mu.Lock()
	hung := e.logsHung
	e.mu.Unlock()
	if time.Since(hung) < hungLogsPause { // else each failed container of a listing would wait
		return ""
	}
	reading, cancel := spare(ctx)
	defer cancel()
	end, _ := e.readEnding(reading, c, lines, outputLimit) // not every logging driver can be read
	if reading.Err() != nil && ctx.Err() == nil {
		e.mu.Lock()
		defer e.mu.Unlock()
		e.logsHung = time.Now()
	}
	return lastOutput(e.maskOf(c).Apply(end.text(-1, time.Time{})))
}

// lastOutput returns the line of the text that tells most as an addition to a reason, or "".
func lastOutput(text string) string {
	quoted := lastwords.Of(text)
	if quoted == "" {
		return ""
	}
	return fmt.Sprintf(phrase.LastOutput+"%q", quoted)
}
