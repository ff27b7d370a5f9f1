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

	"github.com/moby/moby/client"
)

// Import makes an image of a single static program.
func Import(ctx context.Context, engine *client.Client, program, image string) error {
	archive, err := Archive(program)
	if err != nil {
		return err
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
	var archive bytes.Buffer
	w := tar.NewWriter(&archive)
	for name, content := range map[string][]byte{
		"layer.tar":     layer,
		"manifest.json": fmt.Appendf(nil, `[{"Config": "config.json", "RepoTags": [%q], "Layers": ["layer.tar"]}]`, image+":latest"),
		"config.json": fmt.Appendf(nil, `{"architecture": %q, "os": "linux", "config": {"Entrypoint": [%q]},
			"rootfs": {"type": "layers", "diff_ids": ["sha256:%x"]}}`, architecture, "/"+filepath.Base(program), sha256.Sum256(layer)),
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
