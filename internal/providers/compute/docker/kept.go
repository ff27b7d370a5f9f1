package docker

import (
	"bytes"
	"compress/gzip"
	"context"
	"encoding/base64"
	"encoding/json"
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
	reading, cancel := spare(ctx)
	defer cancel()
	var end ending
	for lines := 256; lines <= outputLimit; lines *= 16 { // the engine counts lines, not bytes
		more, err := e.readEnding(reading, c, lines)
		if err == nil || len(end.lines) == 0 {
			end = more
		}
		if err != nil || end.added < lines || end.size == outputLimit {
			break
		}
	}
	e.storeOutput(ctx, instance, c, end)
}

// storeOutput stores output of the container for readKept, once for each instance or job.
func (e *engine) storeOutput(ctx context.Context, instance string, c *container.InspectResponse, end ending) {
	if len(end.lines) == 0 {
		return
	}
	mask := e.maskOf(c) // the copy outlives the container
	for n := range end.lines {
		end.lines[n].Text = mask.Apply(end.lines[n].Text)
	}
	var packed bytes.Buffer
	w := gzip.NewWriter(&packed)
	_ = json.NewEncoder(w).Encode(end.lines) // memory does not fail
	_ = w.Close()
	writing, cancel := spare(ctx)
	defer cancel()
	_ = e.createVolume(writing, keptName(instance), map[string]string{labelOutput: base64.StdEncoding.EncodeToString(packed.Bytes())})
	e.mu.Lock()
	defer e.mu.Unlock()
	e.newlyKept++
}

// readKept returns the output that keepOutput stored.
func (e *engine) readKept(ctx context.Context, instance string) (ending, error) {
	var end ending
	labels, err := e.volumeLabels(ctx, keptName(instance))
	if err != nil {
		return end, err
	}
	if labels[labelOutput] == "" {
		return end, providers.Errorf(providers.NotFound, "host %s has no output of %s", e.host, instance)
	}
	r, err := gzip.NewReader(base64.NewDecoder(base64.StdEncoding, strings.NewReader(labels[labelOutput])))
	if err == nil {
		err = json.NewDecoder(r).Decode(&end.lines)
	}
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
	slices.SortFunc(kept, func(a, b volume.Volume) int { return createTime(b).Compare(createTime(a)) })
	for n, v := range kept {
		if n == keptOutputs || now.Sub(createTime(v)) > keptLife {
			return kept[n:]
		}
	}
	return nil
}
