package docker

import (
	"archive/tar"
	"bytes"
	"context"
	"slices"
	"strconv"
	"strings"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/client"

	"github.com/asctl/as/internal/providers"
)

// ownPath has the files that the provider gives each container.
const ownPath = "/.as"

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
	if err := e.giveSpecFiles(ctx, c, spec); err != nil {
		return err
	}
	if err := e.tellWarm(ctx, c, spec.Instance, true); err != nil || spec.Token == "" {
		return err
	}
	files := []file{ownDirectory, ownFile(tokenFile, spec.Token)}
	if authority := e.cluster().authority; authority != "" {
		files = append(files, ownFile(authorityFile, authority))
	}
	return e.copyFiles(ctx, c, spec.Instance, files...)
}

// tellWarm writes warmFile if the container has one. Call it while the program does not run.
func (e *engine) tellWarm(ctx context.Context, c *container.InspectResponse, instance string, warm bool) error {
	if !slices.Contains(c.Config.Env, envWarm+"=/"+warmFile) {
		return nil
	}
	return e.copyFiles(ctx, c, instance, ownDirectory, ownFile(warmFile, strconv.FormatBool(warm)))
}

func (e *engine) copyFiles(ctx context.Context, c *container.InspectResponse, instance string, files ...file) error {
	destination := "/"
	if c.HostConfig.ReadonlyRootfs { // it gets only the provider's own files, and has a volume for them
		destination = ownPath
		for n := range files {
			files[n].Name = "./" + strings.TrimPrefix(files[n].Name, ownDirectory.Name)
		}
	}
	return e.changes.Do(ctx, e.host, func() error {
		_, err := e.client().CopyToContainer(ctx, c.ID, client.CopyToContainerOptions{
			DestinationPath: destination, Content: bytes.NewReader(fileArchive(files...)),
		})
		if err != nil {
			return e.failed(err, "give %s its files", instance)
		}
		return nil
	})
}

// file is an entry of an archive.
type file struct {
	tar.Header
	content string
}

var ownDirectory = file{Header: tar.Header{Typeflag: tar.TypeDir, Name: ".as/", Mode: 0o755}}

func ownFile(name, line string) file { return file{tar.Header{Name: name, Mode: 0o444}, line + "\n"} }

// fileArchive returns a tar archive with the files.
func fileArchive(files ...file) []byte {
	var archive bytes.Buffer
	w := tar.NewWriter(&archive)
	for _, f := range files { // memory does not fail
		f.Size = int64(len(f.content))
		_ = w.WriteHeader(&f.Header)
		_, _ = w.Write([]byte(f.content))
	}
	_ = w.Close()
	return archive.Bytes()
}
