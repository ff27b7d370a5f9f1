// Package dockertest runs real Docker Engines for tests, and makes images for them.
package dockertest

import (
	"archive/tar"
	"bytes"
	"context"
	"crypto/sha256"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"runtime"
	"strings"

	"github.com/moby/moby/client"
)

// Import makes an image of a single static program. On containerd's store it loads it: the provider would ask a registry
// about the origin of an imported one.
func Import(ctx context.Context, engine *client.Client, program, image string) error {
	archive, err := Archive(program)
	if err != nil {
		return err
	}
	if UsesContainerdStore() {
		return load(ctx, engine, archive, image, runtime.GOARCH, "{}")
	}
	return importArchive(ctx, engine, archive, image)
}

// LoadAs makes an image of a single file, which says that it is for the architecture. Before version 23, an import
// ignores that.
func LoadAs(ctx context.Context, engine *client.Client, program, image, architecture string) error {
	layer, err := Archive(program)
	if err != nil {
		return err
	}
	return load(ctx, engine, layer, image, architecture, fmt.Sprintf(`{"Entrypoint": [%q]}`, "/"+filepath.Base(program)))
}

// LoadWith makes an image of a single static program, with the configuration in JSON. Such images share their layer.
func LoadWith(ctx context.Context, engine *client.Client, program, image, config string) error {
	layer, err := Archive(program)
	if err != nil {
		return err
	}
	return load(ctx, engine, layer, image, runtime.GOARCH, config)
}

// load makes an image of one layer, with the configuration in JSON. Podman builds only on a layer that has a history.
func load(ctx context.Context, engine *client.Client, layer []byte, image, architecture, config string) error {
	if !strings.Contains(filepath.Base(image), ":") {
		image += ":latest"
	}
	var archive bytes.Buffer
	w := tar.NewWriter(&archive)
	for name, content := range map[string][]byte{
		"layer.tar":     layer,
		"manifest.json": fmt.Appendf(nil, `[{"Config": "config.json", "RepoTags": [%q], "Layers": ["layer.tar"]}]`, image),
		"config.json": fmt.Appendf(nil, `{"architecture": %q, "os": "linux", "config": %s, "history": [{"created_by": "load"}],
			"rootfs": {"type": "layers", "diff_ids": ["sha256:%x"]}}`, architecture, config, sha256.Sum256(layer)),
	} { // memory does not fail
		_ = w.WriteHeader(&tar.Header{Name: name, Mode: 0o644, Size: int64(len(content))})
		_, _ = w.Write(content)
	}
	_ = w.Close()
	response, err := engine.ImageLoad(ctx, &archive)
	if err != nil {
		return err
	}
	defer func() { _ = response.Close() }()
	_, err = io.Copy(io.Discard, response) // it ends when the image is there
	return err
}

// Archive returns the file system of such an image: the program in its root.
func Archive(program string) ([]byte, error) {
	content, err := os.ReadFile(program)
	if err != nil {
		return nil, err
	}
	var archive bytes.Buffer
	w := tar.NewWriter(&archive)
	header := tar.Header{Name: filepath.Base(program), Mode: 0o755, Size: int64(len(content))}
	if err := w.WriteHeader(&header); err != nil {
		return nil, err
	}
	if _, err := w.Write(content); err != nil {
		return nil, err
	}
	return archive.Bytes(), w.Close()
}
