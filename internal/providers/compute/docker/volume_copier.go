package docker

import (
	"archive/tar"
	"context"
	"crypto/rand"
	"strings"
	"time"

	"github.com/containerd/errdefs"
	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/api/types/mount"
	"github.com/moby/moby/client"

	"github.com/asctl/as/internal/providers"
)

// A copier is a reader through which a whole volume is read or written, which may take long.
const (
	copierPrefix = readerPrefix + "copy-"
	copierImage  = "as-copy"
	copierLife   = 7 * 24 * time.Hour
	// copierPath lies in the root. An engine that unpacks elsewhere drops the setuid bit of a file with hard links.
	copierPath = "/volume"
)

// isReader reports whether the provider has created the container to reach a volume.
func isReader(c container.Summary) bool {
	isIdle := strings.HasPrefix(nameOf(c), readerPrefix) && c.State == container.StateCreated
	return isIdle || strings.HasPrefix(nameOf(c), copierPrefix)
}

// syncProgram returns a Linux executable that writes a reader's volume to the disk, or nil for an unknown architecture.
func (e *engine) syncProgram() []byte {
	const descriptor = 3
	return program(e.knownFacts().architecture, 1,
		systemCall{"openat", [3]any{0, []byte(copierPath + "\x00")}}, systemCall{"syncfs", [3]any{descriptor}})
}

// createReader returns the id of a new container that has the volume at copierPath.
func (e *engine) createReader(ctx context.Context, prefix, name string, writable bool) (string, error) {
	options := client.ContainerCreateOptions{
		Name:   prefix + rand.Text(),
		Config: &container.Config{Image: copierImage, Entrypoint: []string{"/" + copierImage}},
		HostConfig: &container.HostConfig{
			NetworkMode: "none", LogConfig: container.LogConfig{Type: "none"},
			Mounts: copierMounts(name, writable),
		},
	}
	created, err := e.client().ContainerCreate(ctx, options)
	if errdefs.IsNotFound(err) {
		err = e.ensureCopierImage(ctx)
		if err == nil {
			created, err = e.client().ContainerCreate(ctx, options)
		}
	}
	if err != nil {
		return "", e.failed(err, "open volume %s", name)
	}
	return created.ID, nil
}

// ensureCopierImage imports the image once for concurrent calls, since each import removes the one before it.
func (e *engine) ensureCopierImage(ctx context.Context) error {
	_, err, _ := e.probes.Do(copierImage, func() (any, error) {
		if found, err := e.findImage(ctx, copierImage); found != nil || err != nil {
			return nil, err
		}
		if _, err := e.measure(ctx); err != nil { // the program depends on the architecture
			return nil, err
		}
		return nil, e.importImage(ctx, copierImage, file{tar.Header{Name: copierImage, Mode: 0o555}, string(e.syncProgram())})
	})
	return err
}

func copierMounts(name string, writable bool) []mount.Mount {
	return []mount.Mount{{
		Type: mount.TypeVolume, Source: name, Target: copierPath, ReadOnly: !writable,
		VolumeOptions: &mount.VolumeOptions{NoCopy: true},
	}}
}

// ownsUnnamedVolumes reports whether the temporary container of that name is removed with the volumes that were created
// for it. Podman would also remove a kept volume that restic has read.
func (e *engine) ownsUnnamedVolumes(name string) bool {
	if strings.HasPrefix(name, resticPrefix) {
		isMeasured := e.knownFacts().architecture != ""
		return isMeasured && !e.podman.Load()
	}
	return strings.HasPrefix(name, loaderPrefix)
}

// removeReader waits while an archive is read or written through the container. One that is given by its name takes
// its own volumes with it.
func (e *engine) removeReader(ctx context.Context, id string) error {
	ctx, cancel := context.WithTimeout(ctx, readerRemoval)
	defer cancel()
	options := client.ContainerRemoveOptions{Force: true, RemoveVolumes: e.ownsUnnamedVolumes(id)}
	for { // ends with the context
		_, err := e.client().ContainerRemove(ctx, id, options)
		if errdefs.IsNotFound(err) {
			return nil
		}
		if anotherRemovalWaits := errdefs.IsConflict(err); !anotherRemovalWaits {
			return err
		}
		if err := providers.Pause(ctx, time.Second/4); err != nil {
			return err
		}
	}
}

// closeCopier also works if ctx has ended. A copier that stays goes with its volume, or by a sweep.
func (e *engine) closeCopier(ctx context.Context, id string) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), probeRemoval)
	defer cancel()
	_ = e.removeReader(ctx, id)
}

// syncCopy runs the copier's program. The engine leaves what it unpacks in the page cache, and a database that was shut
// down takes its files for durable.
func (e *engine) syncCopy(ctx context.Context, copier string) error {
	if e.syncProgram() == nil {
		return nil
	}
	if _, err := e.client().ContainerStart(ctx, copier, client.ContainerStartOptions{}); err != nil {
		return e.failed(err, "write the copy to the disk")
	}
	exit := e.client().ContainerWait(ctx, copier, client.ContainerWaitOptions{})
	select {
	case err := <-exit.Error:
		return e.failed(err, "write the copy to the disk")
	case result := <-exit.Result:
		if result.StatusCode != 0 {
			return invalid("host %s: write the copy to the disk: exit code %d", e.host, result.StatusCode)
		}
		return nil
	}
}
