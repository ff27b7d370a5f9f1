package command

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/asctl/as/cmd/asctl/app"
	"github.com/asctl/as/cmd/asctl/manifest"
	"github.com/asctl/as/internal/autoscaling"
)

// manifestFile is a file that was read as a manifest.
type manifestFile struct {
	path      string
	info      os.FileInfo   // nil unless it is a regular file
	sources   []os.FileInfo // what its `from` fields name
	documents []*manifest.Document
	problems  manifest.Problems
}

func parseManifest(c *call, path string, content []byte) *manifestFile {
	m := &manifestFile{path: path}
	var read manifest.ReadFrom
	if info, err := os.Stat(c.Path(path)); path != "-" && err == nil && info.Mode().IsRegular() {
		m.info = info
		read = func(name string) (string, error) { return m.readSource(filepath.Dir(c.Path(path)), name) }
	}
	var err error
	m.documents, err = manifest.ParseWith(cmp.Or(strings.TrimPrefix(path, "-"), "stdin"), content, manifestKinds, read)
	m.problems, _ = errors.AsType[manifest.Problems](err)
	return m
}

// isSource reports whether one of the manifests takes m as content. A file that has sources itself stays a manifest.
func (m *manifestFile) isSource(all []*manifestFile) bool {
	isSame := func(source os.FileInfo) bool { return os.SameFile(source, m.info) }
	takesIt := func(other *manifestFile) bool { return slices.ContainsFunc(other.sources, isSame) }
	return len(m.sources) == 0 && slices.ContainsFunc(all, takesIt)
}

// readSource stays below the directory, so that a manifest of others cannot upload the user's keys.
func (m *manifestFile) readSource(directory, name string) (string, error) {
	if !filepath.IsLocal(name) {
		return "", fmt.Errorf("%s must be a relative path below the manifest's directory", name)
	}
	root, err := os.OpenRoot(directory)
	if err != nil {
		return "", err
	}
	defer func() { _ = root.Close() }()
	info, err := os.Stat(filepath.Join(directory, name))
	if err != nil {
		return "", app.FileError(name, err)
	}
	m.sources = append(m.sources, info)
	switch _, err := root.Stat(name); {
	case err != nil:
		return "", fmt.Errorf("%s: a link must be relative, and stay below the manifest's directory", name)
	case !info.Mode().IsRegular():
		return "", fmt.Errorf("%s is not a regular file: name each file in an entry of its own", name)
	case info.Size() > autoscaling.MaxFilesSize:
		return "", fmt.Errorf("%s is larger than 256 KiB: put it into the image", name)
	}
	content, err := root.ReadFile(name)
	if err != nil {
		return "", app.FileError(name, err)
	}
	if !utf8.Valid(content) || bytes.IndexByte(content, 0) >= 0 {
		return "", fmt.Errorf("%s is not text in UTF-8: convert it, or put it into the image", name)
	}
	return string(content), nil
}
