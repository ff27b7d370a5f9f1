package docker

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync"
	"time"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/sys/heap"
)

const (
	// snapshotHost is the same on all hosts, since restic groups snapshots by it.
	snapshotHost = "as"
	// dumpStall is how long a dump may print nothing.
	dumpStall = 10 * time.Minute

	// inputScript passes a stream to restic. A broken connection ends the input too, but leaves no wholeMarker.
	inputScript = "echo " + inputWanted + " >&2 && cat <&3 && test -e " + wholeMarker
	wholeMarker = "/dev/shm/whole"
)

// saving is one call of Save.
type saving struct {
	providers.SaveRequest
	args    []string
	summary resticReport

	logging sync.Mutex // restic and the dump write to Log
}

func (r *repository) Save(ctx context.Context, request providers.SaveRequest) (providers.Snapshot, error) {
	tags, err := tagFlags("--tag", request.Tags)
	if err != nil {
		return providers.Snapshot{}, err
	}
	if request.Cold {
		r = r.withoutWaiting()
	}
	at := request.Time.UTC()
	s := &saving{SaveRequest: request}
	s.args = []string{"backup", "--json", "--no-scan", "--host", snapshotHost}
	s.args = slices.Concat(s.args, tags, []string{"--time", at.Format(time.DateTime + ".999999999")})
	switch {
	case s.Stream != nil:
		err = r.withCache(ctx, s.saveStream)
	case len(s.Dump) > 0:
		err = r.with(ctx, s.saveStream)
	case s.Volume != "":
		// The container would create a volume that is missing.
		err = r.provider.change(r.host, func(e *engine) error { return s.checkVolume(ctx, e, r.fence) })
		if err == nil {
			err = r.inContainer(ctx, r.lockName(), copierMounts(s.Volume, false), s.saveVolume)
		}
	default:
		err = invalid("a backup needs a volume, a dump or a stream")
	}
	if err != nil {
		return providers.Snapshot{}, err
	}
	saved := providers.Snapshot{ID: s.summary.SnapshotID, Time: at, Tags: s.Tags, SizeBytes: s.summary.BytesProcessed}
	if saved.ID == "" {
		return providers.Snapshot{}, providers.Errorf(providers.Failed, "host %s: restic reported no snapshot", r.host)
	}
	s.log(fmt.Sprintf("restic: saved %d bytes, and uploaded %d", saved.SizeBytes, s.summary.BytesAdded))
	return saved, nil
}

func (s *saving) log(text string) {
	if s.Log != nil {
		s.logging.Lock()
		defer s.logging.Unlock()
		_, _ = io.WriteString(s.Log, text+"\n") // the backup is good without its log
	}
}

func (s *saving) run(ctx context.Context, c *resticContainer, run resticRun) error {
	run.args = slices.Concat(s.args, run.args)
	run.log = s.log
	run.progress = s.Progress
	result, err := c.runLocking(ctx, run)
	s.summary = result.summary
	return err
}

func (s *saving) checkVolume(ctx context.Context, e *engine, fence providers.Fence) error {
	ctx, cancel := context.WithTimeout(ctx, silenceTimeout)
	defer cancel()
	if err := e.checkCurrent(ctx, fence, s.Volume); err != nil || !s.Cold {
		return err
	}
	return e.checkNoWriter(ctx, s.Volume)
}

func (s *saving) saveVolume(ctx context.Context, c *resticContainer) error {
	save := func(basis string) error {
		return s.run(ctx, c, resticRun{args: []string{basis, copierPath}, allowsVanished: !s.Cold})
	}
	var err error
	if s.Parent != "" {
		err = save("--parent=" + s.Parent)
	}
	lacksParent := providers.ClassOf(err) == providers.NotFound || errors.Is(err, errDamaged)
	if s.Parent == "" || lacksParent {
		err = save("--force")
	}
	if err != nil {
		return err
	}
	return s.checkVolume(ctx, c.engine, c.fence)
}

func (s *saving) saveStream(ctx context.Context, c *resticContainer) error {
	defer heap.StartStream()()
	sent := &countingWriter{progressed: func(int) {}}
	input := func(ctx context.Context, to io.Writer) error {
		sent.Writer = to
		if err := s.writeStream(ctx, c, sent); err != nil {
			return err
		}
		_, err := c.engine.runPiped(ctx, pipedCommand{ // if this fails, so does restic
			container: c.name, args: []string{"touch", wholeMarker}, stdout: io.Discard, stderr: io.Discard,
		})
		return err
	}
	args := []string{"--force", "--stdin-filename", dumpPath, "--stdin-from-command", "--", "sh", "-c", inputScript}
	if err := s.run(ctx, c, resticRun{args: args, input: input}); err != nil {
		return err
	}
	if got := s.summary.BytesProcessed; got != sent.bytes {
		return providers.Errorf(providers.Failed, "host %s: restic got %d of %d bytes", c.host, got, sent.bytes)
	}
	return nil
}

func (s *saving) writeStream(ctx context.Context, c *resticContainer, to io.Writer) (err error) {
	buffered := bufio.NewWriterSize(to, streamBuffer)
	if s.Stream != nil {
		err = s.Stream(buffered)
	} else {
		err = s.dump(ctx, c, buffered)
	}
	if err != nil {
		return err
	}
	return buffered.Flush()
}

func (s *saving) dump(ctx context.Context, c *resticContainer, to io.Writer) error {
	in, err := c.engine.containerFor(ctx, c.fence, s.Instance)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	stall := time.AfterFunc(dumpStall, func() { cancel(fmt.Errorf("it has printed nothing for %s", dumpStall)) })
	defer stall.Stop()
	printed := &countingWriter{Writer: to, progressed: func(int) { stall.Reset(dumpStall) }}
	mask := c.engine.maskOf(in)
	var end ending
	stderr := &lineWriter{each: func(text string) {
		text = mask.Apply(text)
		s.log(text)
		end.add(line{Text: text + "\n"})
	}}
	code, err := c.engine.runWhole(ctx, pipedCommand{container: in.ID, args: s.Dump, stdout: printed, stderr: stderr})
	stderr.flush()
	switch {
	case err != nil:
		return providers.Errorf(providers.Failed, "the dump in %s failed: %w", s.Instance, err)
	case code != 0:
		return providers.Errorf(providers.Failed, "the dump exited with code %d%s", code, lastOutput(end.all()))
	case printed.bytes == 0:
		return providers.Errorf(providers.Failed, "the dump printed nothing%s", lastOutput(end.all()))
	}
	return nil
}
