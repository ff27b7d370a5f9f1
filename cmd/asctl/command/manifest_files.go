package command

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/asctl/as/cmd/asctl/app"
	"github.com/asctl/as/cmd/asctl/changeset"
	"github.com/asctl/as/cmd/asctl/manifest"
)

// addManifestFlags adds the flags -f and -R.
func addManifestFlags(c *call, files *[]string) {
	addFiles(c, files)
	c.command.Flags().BoolP("recursive", "R", false, "also read the subdirectories of a directory")
}

// moreFiles are the further files that a shell makes of -f *.yaml.
func moreFiles(files *[]string) []argument {
	return []argument{{label: "FILE", optional: true, many: true, read: func(_ *call, words []string) error {
		if len(*files) == 0 {
			return app.Usagef("-f is required before %s", words[0])
		}
		*files = append(*files, words...)
		return nil
	}}}
}

// manifestFiles returns the files that a name stands for: of a directory, its YAML and JSON files in order.
func manifestFiles(c *call, name string) ([]string, error) {
	if name == "-" {
		return []string{name}, nil
	}
	info, err := os.Stat(c.Path(name))
	if err != nil {
		return nil, app.FileError(name, err)
	}
	if !info.IsDir() {
		return []string{name}, nil
	}
	entries, err := os.ReadDir(c.Path(name))
	if err != nil {
		return nil, app.FileError(name, err)
	}
	recursive, noFlag := c.command.Flags().GetBool("recursive")
	prune, _ := c.command.Flags().GetBool("prune") // false without the flag
	var paths []string
	for _, e := range entries {
		path, hidden := filepath.Join(name, e.Name()), strings.HasPrefix(e.Name(), ".")
		target, err := os.Stat(c.Path(path))
		switch isDir := err == nil && target.IsDir(); {
		case isDir && (hidden || noFlag != nil):
		case isDir && prune && (!recursive || !e.IsDir()):
			return nil, app.Usagef("%s would be skipped, and --prune would delete what it describes: use -R, or name the files with -f", path)
		case isDir && !recursive:
			c.Note("warning: %s is skipped: -R reads subdirectories", path)
		case isDir && !e.IsDir(): // links may form a cycle
			c.Note("warning: %s is skipped: it is a link to a directory; name it with -f", path)
		case isDir:
			below, err := manifestFiles(c, path)
			if err != nil {
				return nil, err
			}
			paths = append(paths, below...)
		case !isManifest(path):
		case hidden:
			c.Note("warning: %s is skipped: it is hidden; name it with -f", path)
		default:
			paths = append(paths, path)
		}
	}
	return paths, nil
}

func isManifest(path string) bool {
	return slices.Contains([]string{".yaml", ".yml", ".json"}, strings.ToLower(filepath.Ext(path)))
}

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
	m.documents, err = manifest.ParseWith(cmp.Or(strings.TrimPrefix(path, "-"), "stdin"), content, changeset.ManifestKinds, read)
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
	case info.Size() > 256<<10:
		return "", fmt.Errorf("%s is larger than 256 KiB: put it into the image", name)
	}
	content, err := root.ReadFile(name)
	if err != nil {
		return "", app.FileError(name, err)
	}
	if !utf8.Valid(content) || slices.Contains(content, 0) {
		return "", fmt.Errorf("%s is not text in UTF-8: convert it, or put it into the image", name)
	}
	return string(content), nil
}
