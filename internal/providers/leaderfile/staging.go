package leaderfile

import (
	"os"
	"path/filepath"
	"strings"
)

// staging is the directory of one write. Every change of a file is a rename out of it or into it. A write deletes the
// directories of all others before it reads anything, so a frozen writer can change nothing when it resumes.
type staging string

// stage starts a write of the name's files, and makes all earlier ones fail.
func (s *Store) stage(name string) (staging, error) {
	prefix := "." + name + ".write-"
	own, err := os.MkdirTemp(s.Directory, prefix)
	if err != nil {
		return "", err
	}
	entries, err := os.ReadDir(s.Directory)
	for _, entry := range entries {
		isOther := strings.HasPrefix(entry.Name(), prefix) && entry.Name() != filepath.Base(own)
		if isOther && err == nil {
			err = os.RemoveAll(filepath.Join(s.Directory, entry.Name()))
		}
	}
	if err != nil {
		staging(own).end()
		return "", err
	}
	return staging(own), nil
}

func (d staging) file() string { return filepath.Join(string(d), "new") }

func (d staging) remove(path string) error { return os.Rename(path, d.file()) }

func (d staging) end() { _ = os.RemoveAll(string(d)) } // the next write deletes what is left
