package load

import (
	"strings"

	"github.com/asctl/as/cmd/asctl/compose/translate"
)

// The limits of a project. compose-go has few of its own, and some of its steps take quadratic time.
const (
	// MaxFileSize bounds each Compose file and each file of variables.
	MaxFileSize = 1 << 20
	// A file counts each time that it is included or extended, and each of its documents counts.
	maxDocuments = 200
	maxServices  = 500
	maxKeys      = 2000
	maxDepth     = 50
	// Values and bytes count after aliases, extends and variables are expanded.
	maxValues = 100_000
	maxBytes  = 16 << 20
)

// cost is what reading takes.
type cost struct{ documents, values, bytes int }

// spend reports whether reading may go on.
func (r *reader) spend(at translate.Position, c cost) bool {
	r.spent.documents += c.documents
	r.spent.values += c.values
	r.spent.bytes += c.bytes
	switch {
	case r.spent.documents > maxDocuments:
		r.stop(at, "the project reads more than %d files and documents: include fewer", maxDocuments)
	case r.spent.values > maxValues:
		r.stop(at, "with its aliases and extends expanded, the project has more than %d values: repeat less", maxValues)
	case r.spent.bytes > maxBytes:
		r.stop(at, "with its aliases and variables expanded, the project is larger than %d MiB: repeat less", maxBytes>>20)
	}
	return !r.isStopped
}

// stop refuses the project, and ends reading.
func (r *reader) stop(at translate.Position, format string, args ...any) {
	r.refuse(at, format, args...)
	r.isStopped = true
}

// interpolationCost returns the bytes that compose-go reads: for each ${, the rest of its line.
func interpolationCost(text string) cost {
	c := cost{bytes: len(text)}
	for line := range strings.Lines(text) {
		c.bytes += strings.Count(line, "${") * len(line)
	}
	return c
}
