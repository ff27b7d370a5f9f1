package docker

import (
	"archive/tar"
	"context"
	"crypto/rand"
	"errors"
	"io"
	"path"
	"time"

	"github.com/containerd/errdefs"
	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/api/types/mount"
	"github.com/moby/moby/client"
)

// The engine reads a volume only through a container. Such a reader is never started.
const (
	readerPrefix  = "as-reader-"
	readerPath    = "/.as/volume"
	readerRemoval = 30 * time.Second
)

// checkHidesNoFiles refuses a new, empty volume at a path where one of the mounts has files. That happens when an image
// declares a path that its predecessor only wrote to.
func (e *engine) checkHidesNoFiles(ctx context.Context, image, target string, mounts []mount.Mount) error {
	below, within := placeOf(target, mounts)
	if below == "" {
		return nil
	}
	if exists, err := e.hasVolume(ctx, below); !exists {
		return err
	}
	reader := readerPrefix + rand.Text()
	defer func() { // also if the creation has timed out
		removing, cancel := context.WithTimeout(context.WithoutCancel(ctx), readerRemoval)
		defer cancel()
		_, _ = e.client().ContainerRemove(removing, reader, client.ContainerRemoveOptions{RemoveVolumes: !isUnnamed(below)})
	}()
	_, err := e.client().ContainerCreate(ctx, client.ContainerCreateOptions{
		Name: reader,
		Config: &container.Config{
			Image: image, Entrypoint: []string{"/none"},
			Labels: map[string]string{labelCluster: "", labelGroup: ""}, // those of the image do not count
		},
		HostConfig: &container.HostConfig{
			NetworkMode: "none",
			Mounts:      []mount.Mount{{Type: mount.TypeVolume, Source: below, Target: readerPath, ReadOnly: true}},
		},
	})
	if err != nil {
		return e.failed(err, "read volume %s", below)
	}
	name, err := e.firstWrittenFile(ctx, reader, path.Join(readerPath, within), target)
	switch {
	case err != nil:
		return e.failed(err, "read volume %s", below)
	case name == "":
		return nil
	}
	return invalid("host %s: image %s declares VOLUME %s, which would hide %s of volume %s: "+
		"move that directory's files into a volume of their own, and mount it there", e.host, image, target, name, below)
}

// firstWrittenFile returns the path of a file in the directory that the image does not have at target, or "". Engines
// copy the image's own files into a new volume, and those are no data.
func (e *engine) firstWrittenFile(ctx context.Context, reader, directory, target string) (string, error) {
	found, err := e.client().CopyFromContainer(ctx, reader, client.CopyFromContainerOptions{SourcePath: directory})
	if errdefs.IsNotFound(err) {
		return "", nil
	}
	if err != nil {
		return "", err
	}
	defer func() { _ = found.Content.Close() }()
	image := &rootFS{engine: e, container: reader, stats: map[string]container.PathStat{}}
	archive := tar.NewReader(found.Content)
	for { // ends with the archive
		header, err := archive.Next()
		switch {
		case errors.Is(err, io.EOF):
			return "", nil
		case err != nil:
			return "", err
		case header.Typeflag != tar.TypeReg:
			continue
		}
		name := path.Join(path.Dir(target), header.Name)
		if original := image.stat(ctx, name); original.Name == "" || original.Size != header.Size {
			return name, image.err
		}
	}
}
