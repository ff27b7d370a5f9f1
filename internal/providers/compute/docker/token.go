package docker

import (
	"archive/tar"
	"bytes"
	"context"
	"path"
	"slices"
	"strconv"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/client"

	"github.com/asctl/as/internal/providers"
)

// tokenFile is in a directory of its own, since an image may have none. Every user of the container can read it: the
// engine does not know the ids of users that an image names.
const tokenFile = ".as/token"

// warmFile is the file of providers.MachineSpec.Warm, and envWarm names it.
const warmFile, envWarm = ".as/warm", "AS_WARM_FILE"

// giveFiles puts the instance's files into a container that never ran. Repeating the call writes the same ones.
func (e *engine) giveFiles(ctx context.Context, c *container.InspectResponse, spec providers.MachineSpec) error {
	if c.State.Status != container.StateCreated {
		return nil
	}
	if err := e.tellWarm(ctx, c, spec.Instance, true); err != nil || spec.Token == "" {
		return err
	}
	return e.giveFile(ctx, c, spec.Instance, tokenFile, spec.Token)
}

// tellWarm writes warmFile if the container has one. Call it while the program does not run.
func (e *engine) tellWarm(ctx context.Context, c *container.InspectResponse, instance string, warm bool) error {
	if !slices.Contains(c.Config.Env, envWarm+"=/"+warmFile) {
		return nil
	}
	return e.giveFile(ctx, c, instance, warmFile, strconv.FormatBool(warm))
}

func (e *engine) giveFile(ctx context.Context, c *container.InspectResponse, instance, file, line string) error {
	return e.changes.Do(ctx, e.host, func() error {
		_, err := e.client().CopyToContainer(ctx, c.ID, client.CopyToContainerOptions{
			DestinationPath: "/", Content: bytes.NewReader(fileArchive(file, line)),
		})
		if err != nil {
			return e.failed(err, "give %s its %s file", instance, path.Base(file))
		}
		return nil
	})
}

// fileArchive returns a tar archive with the file.
func fileArchive(file, line string) []byte {
	var archive bytes.Buffer
	w := tar.NewWriter(&archive)
	content := []byte(line + "\n")
	// Memory does not fail.
	_ = w.WriteHeader(&tar.Header{Typeflag: tar.TypeDir, Name: path.Dir(file) + "/", Mode: 0o755})
	_ = w.WriteHeader(&tar.Header{Typeflag: tar.TypeReg, Name: file, Mode: 0o444, Size: int64(len(content))})
	_, _ = w.Write(content)
	_ = w.Close()
	return archive.Bytes()
}
