// Package contexts reads and writes the file in which a person keeps the ways to reach clusters, each under a name.
package contexts

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"

	"github.com/asctl/as/cmd/asctl/manifest"
	"github.com/asctl/as/internal/cluster/backup/archive"
	"github.com/asctl/as/internal/providers/configfile"
)

// Context is one way to reach a cluster: the values of flags by their names.
type Context map[string]string

// File is the content of the file.
type File struct {
	// Current is the name of the context that is used if none is named. It may be empty.
	Current  string             `yaml:"current,omitempty"`
	Contexts map[string]Context `yaml:"contexts,omitempty"`
	// Unknown has the other keys, which may hold anchors. They are written back.
	Unknown map[string]any `yaml:",inline"`
	// Warnings name the mistakes that may send a command to another cluster than was meant.
	Warnings []string `yaml:"-"`

	path string
	rest []byte // what follows the first document; it is written back
}

// Read reads the file of the person who runs asctl. A file that does not exist is empty.
func Read(env func(string) string) (*File, error) {
	f := &File{Contexts: map[string]Context{}}
	directory := env("XDG_CONFIG_HOME")
	if directory == "" && env("HOME") != "" {
		directory = filepath.Join(env("HOME"), ".config")
	}
	if directory == "" {
		return f, nil
	}
	f.path = filepath.Join(directory, "as", "contexts.yaml")
	text, err := os.ReadFile(f.path)
	if errors.Is(err, fs.ErrNotExist) {
		return f, nil
	}
	if err != nil {
		return nil, err
	}
	if err := yaml.Unmarshal(text, f); err != nil {
		return nil, fmt.Errorf("%s: %w", f.path, err)
	}
	if err := configfile.CheckOneDocument(text); err != nil {
		f.Warnings, f.rest = append(f.Warnings, fmt.Sprintf("%s: %v", f.path, err)), afterFirstDocument(text)
	}
	for _, key := range slices.Sorted(maps.Keys(f.Unknown)) {
		// Without the key that was meant, commands go to the default address.
		similar := manifest.Suggest(strings.TrimSuffix(key, "-context"), []string{"current", "contexts"})
		if similar != "" {
			f.Warnings = append(f.Warnings, fmt.Sprintf("%s: unknown key %q%s", f.path, key, similar))
		}
	}
	if f.Contexts == nil {
		f.Contexts = map[string]Context{}
	}
	return f, nil
}

// firstDocument matches comments and directives, the line that starts a document, and all up to the next mark.
var firstDocument = regexp.MustCompile(`^\x{feff}?(?:\s*[#%].*\n)*\s*\S(?s:.*?)\n(---|\.\.\.)\s`)

func afterFirstDocument(text []byte) []byte {
	if at := firstDocument.FindSubmatchIndex(text); at != nil {
		return text[at[2]:]
	}
	return nil
}

// Write replaces the file. Only its owner can read it.
func (f *File) Write() error {
	if f.path == "" {
		return errors.New("contexts have no file: HOME is not set")
	}
	text, err := yaml.Marshal(f)
	if err != nil {
		return err
	}
	if err := os.MkdirAll(filepath.Dir(f.path), 0o700); err != nil {
		return err
	}
	return archive.WriteFile(f.path, func(to io.Writer) error {
		_, err := to.Write(append(text, f.rest...))
		return err
	})
}

// Directory returns the directory of the file. It is empty if the person has no home.
func (f *File) Directory() string {
	directory, _ := filepath.Split(f.path)
	return directory
}

// Names returns the names of all contexts in order.
func (f *File) Names() []string { return slices.Sorted(maps.Keys(f.Contexts)) }

// Get returns a context by its name.
func (f *File) Get(name string) (Context, error) {
	if c, ok := f.Contexts[name]; ok {
		return c, nil
	}
	if len(f.Contexts) == 0 {
		return nil, fmt.Errorf("context %s does not exist; to make one: asctl context set %s --addr HOST:PORT", name, name)
	}
	return nil, fmt.Errorf("context %s does not exist; there are: %s", name, strings.Join(f.Names(), ", "))
}
