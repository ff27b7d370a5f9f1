package load

import (
	"regexp"
	"strconv"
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
	// compose-go turns a range of ports into one mapping for each port.
	maxPorts = 20_000
	// compose-go validates all values again for each document, and holds each against each !reset and !override.
	// resetsPerVisit of those take as long as the validation.
	maxVisits      = 1_000_000
	resetsPerVisit = 10
	// Each service gets a copy of its variables, bound files, configs and secrets. maxCopiedBytes is what 128 services
	// can have in files. maxCopies is more than maxServices can have in one namespace.
	maxCopiedBytes = 128 * translate.MaxFileBytes
	maxCopies      = 150_000
	// The translation has the exact limits of a service, which are lower. These keep it quick.
	maxServiceVariables = 1000
	maxServiceFiles     = 8 * translate.MaxFiles
)

// cost is what reading takes.
type cost struct{ documents, values, bytes, ports, resets, visits, copies, copiedBytes int }

// spend reports whether reading may go on.
func (r *reader) spend(at translate.Position, c cost) bool {
	r.spent.documents += c.documents
	r.spent.values += c.values
	r.spent.bytes += c.bytes
	r.spent.ports += c.ports
	r.spent.resets += c.resets
	r.spent.visits += c.visits
	r.spent.copies += c.copies
	r.spent.copiedBytes += c.copiedBytes
	switch {
	case r.spent.documents > maxDocuments:
		r.stop(at, "the project reads more than %d files and documents: include fewer", maxDocuments)
	case r.spent.values > maxValues:
		r.stop(at, "with its aliases and extends expanded, the project has more than %d values: repeat less", maxValues)
	case r.spent.bytes > maxBytes:
		r.stop(at, "with its aliases and variables expanded, the project is larger than %d MiB: repeat less", maxBytes>>20)
	case r.spent.ports > maxPorts:
		r.stop(at, "the project has more than %d ports: shorten its ranges", maxPorts)
	case r.spent.visits > maxVisits:
		r.stop(at, "the project is too large for its number of files, !reset and !override: repeat less")
	case r.spent.copies > maxCopies:
		r.stop(at, "the services together get more than %d variables and files: give each only its own", maxCopies)
	case r.spent.copiedBytes > maxCopiedBytes:
		r.stop(at, "the services together get more than %d MiB in variables, bound files, configs and secrets: "+
			"put what many of them share into the image", maxCopiedBytes>>20)
	}
	return !r.isStopped
}

// stop refuses the project, and ends reading.
func (r *reader) stop(at translate.Position, format string, args ...any) {
	r.refuse(at, format, args...)
	r.isStopped = true
}

// mergeCost returns what it takes to merge one more document with all that was read so far.
func (r *reader) mergeCost() cost {
	return cost{visits: r.spent.values * (1 + r.spent.resets/resetsPerVisit)}
}

var portRange = regexp.MustCompile(`(\d{1,9})-(\d{1,9})`)

// portsIn returns the length of the longest range in an item of ports.
func portsIn(item *translate.Origin) int {
	ports := 1
	for _, m := range portRange.FindAllStringSubmatch(item.Value, -1) {
		first, _ := strconv.Atoi(m[1]) // they are digits
		last, _ := strconv.Atoi(m[2])
		ports = max(ports, last-first+1)
	}
	return ports
}

// costOf returns the cost of a copy of a value. name is the key that has it.
func costOf(name string, o *translate.Origin) cost {
	sum := cost{values: 1, bytes: len(o.Value)}
	for key, below := range o.Below {
		c := costOf(key, below)
		sum.values += c.values
		sum.bytes += c.bytes
		sum.ports += c.ports
		if name == "ports" {
			sum.ports += portsIn(below)
		}
	}
	return sum
}

// interpolationCost returns the bytes that compose-go reads: for each ${, the rest of its line.
func interpolationCost(text string) cost {
	c := cost{bytes: len(text)}
	for line := range strings.Lines(text) {
		c.bytes += strings.Count(line, "${") * len(line)
	}
	return c
}
