package docker

import (
	"bytes"
	"compress/gzip"
	"context"
	"encoding/base64"
	"encoding/json"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/api/types/volume"
	"github.com/moby/moby/client"

	"github.com/asctl/as/internal/providers"
)

// labelOutput has the end of a removed container's output, on an empty volume: lines in JSON, gzip and base64.
const labelOutput = "as.output"

// The outputs of so many containers are kept on a host, for so long.
const (
	keptOutputs = 1000
	keptLife    = 7 * 24 * time.Hour
)

// The engine sends all outputs to a sweep, so they are swept only after this time, or after so many new ones.
const (
	keptSweepInterval = time.Hour
	keptSweepCount    = 50
)

func keptName(instance string) string { return "as-" + instance + "-output" }

// keepOutput stores the end of the container's output. A failure is ignored: a removal must work with a full disk, and
// with a logging driver that cannot be read.
func (e *engine) keepOutput(ctx context.Context, instance string, c *container.InspectResponse) {
	long := e.readLongEnding(ctx, c)
	short := ending{isCut: long.isCut}
	for _, l := range long.lines {
		short.add(l)
	}
	created, _ := time.Parse(time.RFC3339Nano, c.Created) // zero: long ago
	mask := e.maskOf(c)
	e.storeOutput(ctx, instance, mask, short.withEarlierNotice(created))
	if long.size > short.size {
		_ = e.storeOutputFile(ctx, instance, packLines(long.withEarlierNotice(created).lines, mask))
	}
}

// readLongEnding reads as much of a container's output as a file takes, or as the engine sends in time. The engine
// counts lines and not bytes, so each round estimates the lines from the one before.
func (e *engine) readLongEnding(ctx context.Context, c *container.InspectResponse) (end ending) {
	const firstLines, maxGrowth = 256, 16
	ctx, cancel := spare(ctx)
	defer cancel()
	for lines := firstLines; ; { // ends at outputFileLines
		more, err := e.readEnding(ctx, c, lines, outputFileLimit)
		if err != nil && len(end.lines) > 0 {
			return end
		}
		end = more
		isWhole := end.added < lines
		if err != nil || isWhole || end.isCut {
			return end
		}
		end.isCut = true
		if lines == outputFileLines {
			return end
		}
		growth := min(1+outputFileLimit/max(1, end.size), maxGrowth)
		lines = min(lines*growth, outputFileLines)
	}
}

// packLines returns the lines in JSON and gzip. It masks them, because the copy outlives the container.
func packLines(lines []line, mask *providers.Mask) []byte {
	for n := range lines {
		if lines[n].Text != earlierNotice {
			lines[n].Text = mask.Apply(lines[n].Text)
		}
	}
	var packed bytes.Buffer
	w := gzip.NewWriter(&packed)
	_ = json.NewEncoder(w).Encode(lines) // memory does not fail
	_ = w.Close()
	return packed.Bytes()
}

func unpackLines(packed io.Reader) ([]line, error) {
	const maxJSONBytes = 10 * outputFileLimit // with escapes and times
	r, err := gzip.NewReader(packed)
	if err != nil {
		return nil, err
	}
	var lines []line
	if err := json.NewDecoder(io.LimitReader(r, maxJSONBytes)).Decode(&lines); err != nil {
		return nil, err
	}
	return lines, nil
}

// storeOutput stores masked output for readKept, once for each instance or job.
func (e *engine) storeOutput(ctx context.Context, instance string, mask *providers.Mask, end ending) {
	if len(end.lines) == 0 {
		return
	}
	packed := packLines(end.lines, mask)
	writing, cancel := spare(ctx)
	defer cancel()
	_ = e.createVolume(writing, keptName(instance), map[string]string{labelOutput: base64.StdEncoding.EncodeToString(packed)})
	e.mu.Lock()
	defer e.mu.Unlock()
	e.newlyKept++
}

// readKept returns the output that storeOutput stored.
func (e *engine) readKept(ctx context.Context, instance string) (ending, error) {
	var end ending
	labels, err := e.volumeLabels(ctx, keptName(instance))
	if err != nil {
		return end, err
	}
	if labels[labelOutput] == "" {
		return end, providers.Errorf(providers.NotFound, "host %s has no output of %s", e.host, instance)
	}
	end.lines, err = unpackLines(base64.NewDecoder(base64.StdEncoding, strings.NewReader(labels[labelOutput])))
	if err != nil {
		return end, providers.Errorf(providers.NotFound, "host %s: the output of %s is damaged: %w", e.host, instance, err)
	}
	return end, nil
}

// sweepKept removes the outputs that are too old or too many, if that is due. What fails is done by a later sweep.
func (e *engine) sweepKept(ctx context.Context, now time.Time) {
	e.mu.Lock()
	due := now.Sub(e.keptSwept) >= keptSweepInterval || e.newlyKept >= keptSweepCount
	if due {
		e.keptSwept, e.newlyKept = now, 0
	}
	e.mu.Unlock()
	if !due {
		return
	}
	ctx, cancel := spare(ctx)
	defer cancel()
	kept, err := e.client().VolumeList(ctx, client.VolumeListOptions{Filters: client.Filters{}.Add("label", labelOutput)})
	if err != nil {
		return
	}
	for _, v := range outdatedOutputs(kept.Items, now) {
		_, _ = e.client().VolumeRemove(ctx, v.Name, client.VolumeRemoveOptions{})
	}
	if ctx.Err() != nil { // some are left, so the next sweep goes on
		e.mu.Lock()
		defer e.mu.Unlock()
		e.newlyKept = keptSweepCount
	}
}

// outdatedOutputs returns the volumes that may go.
func outdatedOutputs(kept []volume.Volume, now time.Time) []volume.Volume {
	slices.SortFunc(kept, newestFirst)
	outputs := 0
	for n, v := range kept {
		if !hasOutputFile(v) {
			outputs++
		}
		if outputs > keptOutputs || now.Sub(createTime(v)) > keptLife {
			return kept[n:]
		}
	}
	return nil
}

func newestFirst(a, b volume.Volume) int { return createTime(b).Compare(createTime(a)) }
