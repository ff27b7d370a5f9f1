package load

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/compose-spec/compose-go/v2/types"

	"github.com/asctl/as/cmd/asctl/compose/translate"
)

// These errors, like all of this file, continue a sentence that begins with the file's name.
var (
	errMissing   = errors.New("does not exist")
	errDirectory = errors.New("is a directory")
	errIrregular = errors.New("is not a regular file")
)

// readRegular reads a file, but no device or pipe, which may block.
func readRegular(name string, limit int) ([]byte, error) {
	info, err := os.Stat(name)
	switch {
	case err != nil:
		return nil, fileError(err)
	case info.IsDir():
		return nil, errDirectory
	case !info.Mode().IsRegular():
		return nil, errIrregular
	}
	return readLimited(name, limit)
}

func readLimited(name string, limit int) ([]byte, error) {
	f, err := os.Open(name)
	if err != nil {
		return nil, fileError(err)
	}
	defer func() { _ = f.Close() }()
	content, err := io.ReadAll(io.LimitReader(f, int64(limit)+1))
	if err != nil {
		return nil, fileError(err)
	}
	if len(content) > limit {
		return nil, fmt.Errorf("is larger than %d KiB", limit>>10)
	}
	return content, nil
}

func fileError(err error) error {
	if errors.Is(err, fs.ErrNotExist) {
		return errMissing
	}
	if cause, ok := errors.AsType[*fs.PathError](err); ok {
		err = cause.Err
	}
	return fmt.Errorf("cannot be read (%w)", err)
}

// readContents reads what the active services mount from the user's machine.
func (r *reader) readContents(in *translate.Input) {
	project := in.Project
	for _, secret := range project.Secrets {
		r.secretFiles[secret.File] = true
	}
	var secretFiles []fs.FileInfo
	for name := range r.secretFiles {
		if info, err := os.Stat(name); err == nil {
			secretFiles = append(secretFiles, info)
		}
	}
	in.Contents = map[string]*translate.Content{}
	read := func(at translate.Position, name string) {
		if name == "" || in.Contents[name] != nil || r.isStopped {
			return
		}
		in.Contents[name] = r.readContent(name, secretFiles)
		if !isInside(project.WorkingDir, name) && in.Contents[name].Fault == "" {
			r.warn(at, "%s is outside the project's directory, and is copied into the cluster", r.redactValues(r.shown(name)))
		}
	}
	for _, name := range project.ServiceNames() {
		service := project.Services[name]
		for _, v := range service.Volumes {
			source := in.Origin.Find("services", name, "volumes", v.Target, "source")
			if v.Type == types.VolumeTypeBind && source != nil && !translate.IsHostPath(*source) {
				read(source.At, v.Source)
			}
		}
		for _, use := range service.Configs {
			read(in.Origin.Position("configs", use.Source, "file"), project.Configs[use.Source].File)
		}
		for _, use := range service.Secrets {
			read(in.Origin.Position("secrets", use.Source, "file"), project.Secrets[use.Source].File)
		}
		r.spendFiles(in, service)
	}
}

// isInside reports whether a path lies in a directory, with the links of both followed.
func isInside(directory, name string) bool {
	directory, directoryErr := filepath.EvalSymlinks(directory)
	name, nameErr := filepath.EvalSymlinks(name)
	relative, err := filepath.Rel(directory, name)
	return errors.Join(directoryErr, nameErr, err) == nil && filepath.IsLocal(relative)
}

func (r *reader) readContent(name string, secretFiles []fs.FileInfo) *translate.Content {
	content := &translate.Content{Name: r.shown(name)}
	info, err := os.Stat(name)
	c := &copier{secretFiles: secretFiles, root: name}
	switch {
	case err != nil:
		err = fileError(err)
		content.IsMissing = errors.Is(err, errMissing)
	case info.IsDir():
		content.IsDirectory = true
		err = c.directory("")
	default:
		content.IsFile = true
		err = c.file("")
	}
	if err != nil {
		content.Fault = err.Error()
		return content
	}
	content.Files = c.files
	return content
}

// maxEntries bounds the files and directories that are looked at below one directory.
const maxEntries = 256

// copier reads a file or a small directory. It gives up as soon as that turns out to be data.
type copier struct {
	secretFiles    []fs.FileInfo
	root           string
	files          []translate.File
	entries, bytes int
}

func (c *copier) directory(relative string) error {
	f, err := os.Open(filepath.Join(c.root, relative))
	if err != nil {
		return fileError(err)
	}
	defer func() { _ = f.Close() }()
	entries, err := f.ReadDir(maxEntries + 1)
	if err != nil && !errors.Is(err, io.EOF) {
		return fileError(err)
	}
	slices.SortFunc(entries, func(a, b fs.DirEntry) int { return strings.Compare(a.Name(), b.Name()) })
	c.entries += len(entries)
	for _, entry := range entries {
		name := path.Join(relative, entry.Name())
		isFull := !entry.IsDir() && len(c.files) == translate.MaxFiles
		switch {
		case isFull || c.entries > maxEntries:
			return fmt.Errorf("has more than %d files", translate.MaxFiles)
		case entry.IsDir():
			err = c.directory(name)
		case entry.Type()&fs.ModeSymlink != 0 && !isInside(c.root, filepath.Join(c.root, name)):
			return fmt.Errorf("has %s, a link to a path outside it", name)
		default:
			if err := c.file(name); err != nil {
				return fmt.Errorf("has %s, which %w", name, err)
			}
		}
		if err != nil {
			return err
		}
		if c.bytes > translate.MaxFileBytes {
			return fmt.Errorf("has more than %d KiB", translate.MaxFileBytes>>10)
		}
	}
	return nil
}

func (c *copier) file(relative string) error {
	name := filepath.Join(c.root, relative)
	content, err := readRegular(name, translate.MaxFileBytes)
	if err != nil {
		return err
	}
	if !translate.IsText(string(content)) {
		return errors.New("is not text in UTF-8")
	}
	info, err := os.Stat(name)
	if err != nil {
		return fileError(err)
	}
	c.bytes += len(content)
	c.files = append(c.files, translate.File{
		Path: relative, Mode: info.Mode().Perm(), Text: translate.Value(content), IsSecret: c.isSecret(info),
	})
	return nil
}

func (c *copier) isSecret(info fs.FileInfo) bool {
	return slices.ContainsFunc(c.secretFiles, func(other fs.FileInfo) bool { return os.SameFile(info, other) })
}
