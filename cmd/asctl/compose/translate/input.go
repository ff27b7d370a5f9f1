package translate

import (
	"io/fs"
	"maps"

	"github.com/compose-spec/compose-go/v2/types"

	"github.com/asctl/as/cmd/asctl/manifest"
)

// Input is a loaded project, with everything that it needs from the file system.
type Input struct {
	// Project has the environment of each active service resolved.
	Project *types.Project
	// Model is the same project as merged YAML. It tells which keys are set.
	Model map[string]any
	// Origin is the root of the keys as they were written.
	Origin *Origin
	// Texts are the Compose files as they were written.
	Texts []string
	// Contents has what bind mounts, configs and secrets name, by absolute path.
	Contents map[string]*Content
	// Problems and Warnings are those of loading. The translation reports them with its own.
	Problems manifest.Problems
	Warnings []string
	// Redact removes the values of variables from a message.
	Redact func(string) string
}

// Origin tells where a key was written, and how its value came about.
type Origin struct {
	At Position
	// Text is a scalar as it was written, and Value the same after interpolation.
	Text, Value string
	// Variables has the variables whose values are in Value. Unset names those that it lacks.
	Variables map[string]Value
	Unset     []string
	// Below has the keys of a mapping. The items of a list are there by what identifies them, such as the name of a
	// variable or the target of a mount, or else by their index.
	Below map[string]*Origin
}

// Find returns the origin of the key at a path, or nil. o may be nil.
func (o *Origin) Find(path ...string) *Origin {
	for _, key := range path {
		if o == nil {
			return nil
		}
		o = o.Below[key]
	}
	return o
}

// Position returns the position of the key at a path, or of the nearest key above it.
func (o *Origin) Position(path ...string) Position {
	for _, key := range path {
		if o.Below[key] == nil {
			break
		}
		o = o.Below[key]
	}
	return o.At
}

// variables returns the variables whose values are in the key or below it. o may be nil.
func (o *Origin) variables() map[string]Value {
	all := map[string]Value{}
	if o == nil {
		return all
	}
	maps.Copy(all, o.Variables)
	for _, below := range o.Below {
		maps.Copy(all, below.variables())
	}
	return all
}

// isLiteral reports whether a Compose file has the value as text. o may be nil.
func (o *Origin) isLiteral(value string) bool {
	return o != nil && len(o.Variables) == 0 && o.Value == value
}

// The limits of the files of a configuration, and of a secret.
const (
	MaxFiles       = 32
	MaxFileBytes   = 256 << 10
	maxSecretBytes = 64 << 10
)

// Content is what a path on the user's machine holds.
type Content struct {
	// Name is the path for messages.
	Name string
	// None of these holds if the path cannot be examined.
	IsDirectory, IsFile, IsMissing bool
	// Files has the file itself, or those of a directory. It is empty if there is a Fault.
	Files []File
	// Fault says why the content cannot be copied, such as "does not exist".
	Fault string
}

// File is a text file.
type File struct {
	// Path is relative to its directory, with slashes. It is empty for a single file.
	Path string
	Mode fs.FileMode
	Text Value
	// IsSecret reports that the project also reads the file for variables or as a secret.
	IsSecret bool
}
