package docker

// An output that is too long for a label is also kept as a file, in a volume of its own.

import (
	"archive/tar"
	"bytes"
	"context"
	"path"
	"slices"
	"strconv"
	"time"

	"github.com/moby/moby/api/types/volume"
	"github.com/moby/moby/client"

	"github.com/asctl/as/internal/providers"
)

const (
	// labelOutputBytes has the size of the file in a volume. The volume also has labelOutput, by which sweeps find it.
	labelOutputBytes = "as.output-bytes"
	outputFile       = "output.json.gz"
	// A file has at most so much of an output. The number of lines bounds the memory for short ones.
	outputFileLimit = 4 << 20
	outputFileLines = 200_000
	// hostOutputBytes bounds the compressed files of a host.
	hostOutputBytes = 256 << 20
)

// earlierNotice is the first line of a removed container's output whose beginning was dropped.
const earlierNotice = "[AS: earlier output was not kept]\n"

func outputVolume(instance string) string { return keptName(instance) + "-file" }

func hasOutputFile(v volume.Volume) bool { return v.Labels[labelOutputBytes] != "" }

// storeOutputFile writes the file of an instance, and removes the oldest ones that no longer fit beside it.
func (e *engine) storeOutputFile(ctx context.Context, instance string, packed []byte) error {
	ctx, cancel := spare(ctx)
	defer cancel()
	files, err := e.client().VolumeList(ctx, client.VolumeListOptions{Filters: client.Filters{}.Add("label", labelOutputBytes)})
	if err != nil {
		return err
	}
	for _, v := range filesBeyond(files.Items, hostOutputBytes-len(packed)) {
		_, _ = e.client().VolumeRemove(ctx, v.Name, client.VolumeRemoveOptions{}) // else the next call does
	}
	_, err = e.client().VolumeCreate(ctx, client.VolumeCreateOptions{
		Name: outputVolume(instance), Driver: "local",
		Labels: map[string]string{labelOutput: outputFile, labelOutputBytes: strconv.Itoa(len(packed))},
	})
	if err != nil {
		return err
	}
	reader, err := e.createReader(ctx, readerPrefix, outputVolume(instance), true)
	if err != nil {
		return err
	}
	defer e.closeCopier(ctx, reader)
	archive := fileArchive(file{tar.Header{Name: outputFile, Mode: 0o400}, string(packed)})
	_, err = e.client().CopyToContainer(ctx, reader, client.CopyToContainerOptions{
		DestinationPath: copierPath, Content: bytes.NewReader(archive),
	})
	return err
}

// filesBeyond returns the volumes that are left when the newest ones have taken the bytes.
func filesBeyond(files []volume.Volume, freeBytes int) []volume.Volume {
	slices.SortFunc(files, newestFirst)
	for n, v := range files {
		size, _ := strconv.Atoi(v.Labels[labelOutputBytes]) // the provider has written it
		freeBytes -= size
		if freeBytes < 0 {
			return files[n:]
		}
	}
	return nil
}

// readOutputFile returns the lines in the file of an instance, or none if it has no file.
func (e *engine) readOutputFile(ctx context.Context, instance string) ([]line, error) {
	ctx, cancel := spare(ctx)
	defer cancel()
	if exists, err := e.hasVolume(ctx, outputVolume(instance)); !exists {
		return nil, err
	}
	reader, err := e.createReader(ctx, readerPrefix, outputVolume(instance), false)
	if err != nil {
		return nil, err
	}
	defer e.closeCopier(ctx, reader)
	found, err := e.client().CopyFromContainer(ctx, reader, client.CopyFromContainerOptions{
		SourcePath: path.Join(copierPath, outputFile),
	})
	if err != nil {
		return nil, err
	}
	defer func() { _ = found.Content.Close() }()
	archive := tar.NewReader(found.Content)
	if _, err := archive.Next(); err != nil {
		return nil, err
	}
	return unpackLines(archive)
}

// readRemoved returns the output of a removed container. It opens the file only if the label has less than is asked for.
func (e *engine) readRemoved(ctx context.Context, instance string, options providers.LogOptions) (ending, error) {
	end, err := e.readKept(ctx, instance)
	if err != nil || !end.lacks(options) {
		return end, err
	}
	lines, err := e.readOutputFile(ctx, instance)
	if len(lines) > 0 {
		end.lines = lines
	}
	if !end.lacks(options) {
		return end, nil
	}
	notice := &end.lines[0]
	// The notice stands for all that was dropped, so each period that overlaps with that has it.
	notice.UnixMilli = min(max(notice.UnixMilli, options.Since.UnixMilli()+1), end.lines[1].UnixMilli)
	if err != nil {
		notice.Text = "[AS: earlier output cannot be read: " + err.Error() + "]\n"
	}
	return end, nil
}

// lacks reports whether the options reach back to dropped output, or to the line that was cut.
func (e *ending) lacks(options providers.LogOptions) bool {
	if len(e.lines) < 2 || e.lines[0].Text != earlierNotice {
		return false
	}
	wantsAllLines := options.Tail < 0 || options.Tail >= len(e.lines)-1
	return wantsAllLines && options.Since.UnixMilli() <= e.lines[1].UnixMilli
}

// withEarlierNotice returns the ending after a notice with the container's creation time, if output was dropped.
func (e *ending) withEarlierNotice(created time.Time) ending {
	if !e.isCut {
		return *e
	}
	return ending{lines: slices.Concat([]line{{created.UnixMilli(), earlierNotice}}, e.lines)}
}
