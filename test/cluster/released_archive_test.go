package cluster_test

import (
	"archive/tar"
	"bytes"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/klauspost/compress/zstd"
)

// pack writes an archive with the regular files at and below those paths of a directory that exist.
func pack(archive, dir string, paths ...string) error {
	var packed bytes.Buffer
	compressor, err := zstd.NewWriter(&packed, zstd.WithEncoderLevel(zstd.SpeedBestCompression))
	if err != nil {
		return err
	}
	files := tar.NewWriter(compressor)
	add := func(name string, entry fs.DirEntry, err error) error {
		if err != nil || !entry.Type().IsRegular() {
			return err
		}
		content, err := os.ReadFile(filepath.Join(dir, name))
		if err != nil {
			return err
		}
		if err := files.WriteHeader(&tar.Header{Name: name, Mode: 0o600, Size: int64(len(content))}); err != nil {
			return err
		}
		_, err = files.Write(content)
		return err
	}
	for _, path := range paths {
		if err := fs.WalkDir(os.DirFS(dir), path, add); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	if err := errors.Join(files.Close(), compressor.Close()); err != nil {
		return err
	}
	return os.WriteFile(archive, packed.Bytes(), 0o600)
}

func unpack(archive, dir string) error {
	packed, err := os.ReadFile(archive)
	if err != nil {
		return err
	}
	decompressor, err := zstd.NewReader(bytes.NewReader(packed))
	if err != nil {
		return err
	}
	defer decompressor.Close()
	files := tar.NewReader(decompressor)
	for {
		header, err := files.Next()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
		content := make([]byte, header.Size)
		if _, err := io.ReadFull(files, content); err != nil {
			return err
		}
		path := filepath.Join(dir, header.Name)
		if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
			return err
		}
		if err := os.WriteFile(path, content, 0o600); err != nil {
			return err
		}
	}
}
