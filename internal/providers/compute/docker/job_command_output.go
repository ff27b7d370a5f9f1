package docker

import (
	"context"
	"io"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/client"

	"github.com/asctl/as/internal/providers"
)

// draftInterval is how often the output of a running command is stored, if there is more.
const draftInterval = 3 * time.Second

// draftNotice ends a draft, which a reader cannot tell from the whole output otherwise.
const draftNotice = "[AS: the output may be incomplete]\n"

// cutNotice begins an output whose beginning was dropped, so that nobody takes it for a whole dump.
const cutNotice = "[AS: only the last 64 KiB of the output are kept]\n"

// draftOf returns the name under which the output of a job is kept until its command ends.
func draftOf(job string) string { return job + "-draft" }

// recording is the end of a command's output. The engine has no log of an exec: only the node that starts it gets the
// output, and stores it on the engine for all nodes.
type recording struct {
	done chan struct{} // closed when the whole output is stored

	mu      sync.Mutex
	end     ending
	written int
}

func (r *recording) Write(p []byte) (int, error) {
	now := time.Now().UnixMilli()
	r.mu.Lock()
	defer r.mu.Unlock()
	for text := range strings.Lines(string(p)) {
		r.end.add(line{now, text})
	}
	r.written += len(p)
	return len(p), nil
}

// withCutNotice returns the end, after a notice if it is not the whole output.
func (r *recording) withCutNotice() ending {
	end := r.end
	if r.written > outputLimit && len(end.lines) > 0 {
		end.lines = slices.Concat([]line{{end.lines[0].UnixMilli, cutNotice}}, end.lines)
	}
	return end
}

// wholeLines returns a copy without an unfinished line, which may end inside a secret that the mask then misses.
func (r *recording) wholeLines() ending {
	r.mu.Lock()
	defer r.mu.Unlock()
	end := r.end
	end.lines = slices.DeleteFunc(slices.Clone(end.lines), func(l line) bool { return !strings.HasSuffix(l.Text, "\n") })
	return end
}

func (e *ending) all() string { return e.text(-1, time.Time{}) }

// record starts the command, and records its output beyond the call and the node's leadership.
func (e *engine) record(ctx context.Context, in *container.InspectResponse, c providers.Command) error {
	r := &recording{done: make(chan struct{})}
	if _, started := e.recordings.LoadOrStore(c.Job, r); started {
		return nil
	}
	conn, err := e.client().ExecAttach(ctx, c.ID, client.ExecAttachOptions{})
	if err != nil {
		e.recordings.Delete(c.Job)
		return e.failed(err, "run a command in %s", c.Instance)
	}
	copied := make(chan error, 1)
	go func() { // ends with the command, or with the connection
		defer conn.Close()
		_, err := io.Copy(r, &frames{ReadCloser: io.NopCloser(conn.Reader)})
		copied <- err
	}()
	go func() { // ends after the other one
		defer close(r.done)
		defer e.recordings.Delete(c.Job)
		e.storeRecording(context.WithoutCancel(ctx), in, c, r, copied)
	}()
	return nil
}

// storeRecording replaces the draft until the output ends, and then stores that.
func (e *engine) storeRecording(
	ctx context.Context, in *container.InspectResponse, c providers.Command, r *recording, copied <-chan error,
) {
	mask := e.maskOf(in)
	for _, s := range c.Secrets {
		mask.Add(s.Value)
	}
	ticker := time.NewTicker(draftInterval)
	defer ticker.Stop()
	for drafted := 0; ; {
		select {
		case <-ticker.C:
			if end := r.wholeLines(); end.added > drafted {
				drafted = end.added
				e.removeDraft(ctx, c.Job)
				e.storeOutput(ctx, draftOf(c.Job), mask, end)
			}
		case err := <-copied:
			if err != nil {
				r.end = r.wholeLines()
				r.end.add(line{time.Now().UnixMilli(), draftNotice})
			}
			e.storeOutput(ctx, c.Job, mask, r.withCutNotice())
			e.removeDraft(ctx, c.Job)
			return
		}
	}
}

func (e *engine) removeDraft(ctx context.Context, job string) {
	ctx, cancel := spare(ctx)
	defer cancel()
	_, _ = e.client().VolumeRemove(ctx, keptName(draftOf(job)), client.VolumeRemoveOptions{}) // else a sweep does
}

// awaitRecording waits for a while until the output of a command that has ended is stored, if this node has it.
func (e *engine) awaitRecording(ctx context.Context, job string) {
	r, found := e.recordings.Load(job)
	if !found {
		return
	}
	ctx, cancel := spare(ctx)
	defer cancel()
	select {
	case <-r.(*recording).done:
	case <-ctx.Done():
	}
}

// startFailure returns why a command did not start, which the engine reports as its output, or nil.
func startFailure(output string) error {
	if why := failedStart.FindString(output); why != "" {
		return cannotStart(strings.TrimPrefix(why, runtimeFailure))
	}
	return nil
}

// ReadCommandLog implements providers.CommandRunner.
func (p *Provider) ReadCommandLog(ctx context.Context, c providers.Command, tail int) (providers.Log, error) {
	ctx, cancel := context.WithTimeout(ctx, outputTimeout)
	defer cancel()
	return call(p, c.Host, func(e *engine) (providers.Log, error) {
		draft, noDraft := e.readKept(ctx, draftOf(c.Job)) // first, because it goes after the whole output has come
		end, err := e.readKept(ctx, c.Job)
		text := end.text(tail, time.Time{})
		if err != nil && noDraft != nil {
			return providers.Log{}, err
		}
		if err != nil {
			text = draft.text(tail, time.Time{}) + draftNotice
		}
		return providers.Log{ReadCloser: io.NopCloser(strings.NewReader(text))}, nil
	})
}
