// Package secret reads secrets from where the configuration says they are. The configuration itself has none. It also
// seals the secrets of users with the nodes' master keys.
package secret

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
)

// Source is the place of a secret: a file or a variable of the environment. The zero value has no secret. In a
// configuration file it is {file: PATH} or {env: NAME}.
type Source struct {
	// File with the secret, with mode 0600, or 0640 or 0440 for a group.
	File string `json:"-" yaml:"file,path"`
	// Environment variable with the secret, instead of a file.
	Env string `json:"-" yaml:"env"`
}

// Parse reads "file:PATH" or "env:NAME".
func Parse(text string) (Source, error) {
	kind, value, _ := strings.Cut(text, ":")
	switch {
	case text == "":
		return Source{}, nil
	case kind == "file" && value != "":
		return Source{File: value}, nil
	case kind == "env" && value != "":
		return Source{Env: value}, nil
	}
	return Source{}, errors.New("must be file:PATH or env:NAME, never the secret itself")
}

// String returns the form that Parse reads.
func (s Source) String() string {
	switch {
	case s.File != "":
		return "file:" + s.File
	case s.Env != "":
		return "env:" + s.Env
	}
	return ""
}

// Resolve makes the path of a file relative to a directory absolute.
func (s *Source) Resolve(directory string) {
	if s.File != "" && !filepath.IsAbs(s.File) {
		s.File = filepath.Join(directory, s.File)
	}
}

// Validate returns an error if the source is not exactly one place.
func (s Source) Validate() error {
	if (s.File == "") == (s.Env == "") {
		return errors.New("must be {file: PATH} or {env: NAME}")
	}
	return nil
}

// Read returns the secret as it is now, without spaces and newlines around it.
func (s Source) Read() (string, error) {
	if s.File != "" {
		text, err := readPrivate(s.File)
		return strings.TrimSpace(text), err
	}
	text, ok := os.LookupEnv(s.Env)
	if !ok {
		return "", fmt.Errorf("the environment variable %s is not set", s.Env)
	}
	return strings.TrimSpace(text), nil
}

// maxFile bounds the size of a file with secrets.
const maxFile = 64 << 10

// readPrivate reads a file that only its owner can write. Its group may read it, as with mounted secrets.
func readPrivate(name string) (string, error) {
	f, err := os.Open(name)
	if err != nil {
		return "", err
	}
	defer func() { _ = f.Close() }()
	info, err := f.Stat()
	if err != nil {
		return "", err
	}
	if !info.Mode().IsRegular() {
		return "", fmt.Errorf("%s must be a regular file", name)
	}
	if mode := info.Mode().Perm(); mode&0o037 != 0 {
		return "", fmt.Errorf("%s has mode %04o and must be private to its owner: chmod 600 %s (640 lets its group read it)", name, mode, name)
	}
	text, err := io.ReadAll(io.LimitReader(f, maxFile+1))
	if err != nil {
		return "", err
	}
	if len(text) > maxFile {
		return "", fmt.Errorf("%s must not have more than %d bytes", name, maxFile)
	}
	return string(text), nil
}
