// Package output writes messages of the API as tables, JSON, YAML or names. It knows the conventions of the messages, but
// no resource.
package output

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/itchyny/gojq"
	"google.golang.org/protobuf/proto"
)

// Formats that -o takes.
const (
	Table = "table"
	Wide  = "wide"
	JSON  = "json"
	YAML  = "yaml"
	Name  = "name"
)

// Formats are all formats in the order of help.
var Formats = []string{Table, Wide, JSON, YAML, Name}

// CheckFormat returns an error if the format is unknown.
func CheckFormat(format string) error {
	if slices.Contains(Formats, format) {
		return nil
	}
	return fmt.Errorf("unknown output format %q: expected one of %s", format, strings.Join(Formats, ", "))
}

// Printer writes messages in one format.
type Printer struct {
	Out    io.Writer
	Format string
	Now    time.Time
	// NameOf returns what the name format shows of a message that has no field "name", and "" for others.
	NameOf func(proto.Message) string
	// Style is for tables.
	Style Style
	// Query selects from JSON what is written. nil: all.
	Query *gojq.Code
	// Compact writes each JSON document in one line.
	Compact bool
}

// One writes a single message.
func (p Printer) One(m proto.Message, columns []Column) error {
	switch p.Format {
	case JSON, YAML:
		return p.document(m, "")
	}
	return p.rows([]proto.Message{m}, columns)
}

// Several writes messages that are not from one response: as rows, names, a YAML stream, or one JSON document.
func (p Printer) Several(all []proto.Message, columns []Column) error {
	switch {
	case p.Format == JSON && len(all) != 1:
		return p.items(all)
	case p.Format == JSON, p.Format == YAML:
		for _, m := range all {
			if err := p.document(m, ""); err != nil {
				return err
			}
		}
		return nil
	}
	return p.rows(all, columns)
}

// List writes the items as rows or names, or the response that has them as a document.
func (p Printer) List(response proto.Message, items []proto.Message, columns []Column) error {
	switch p.Format {
	case JSON, YAML:
		return p.document(response, emptyCollection(response))
	}
	return p.rows(items, columns)
}

func (p Printer) rows(items []proto.Message, columns []Column) error {
	if p.Format == Name {
		return p.names(items)
	}
	style := p.Style
	if p.Format == Wide {
		style.Width = 0 // -o wide shows everything
	}
	columns, _ = Fit(items, columns, style.Width, p.Now)
	return WriteTable(p.Out, Rows(items, columns, p.Format == Wide, p.Now), style)
}

func (p Printer) names(items []proto.Message) error {
	for _, m := range items {
		if p.NameOf != nil && p.NameOf(m) != "" {
			if _, err := fmt.Fprintln(p.Out, p.NameOf(m)); err != nil {
				return err
			}
			continue
		}
		name := m.ProtoReflect().Descriptor().Fields().ByName("name")
		if name == nil {
			return fmt.Errorf("-o name is not possible: a %s has no name", m.ProtoReflect().Descriptor().Name())
		}
		if _, err := fmt.Fprintln(p.Out, m.ProtoReflect().Get(name).String()); err != nil {
			return err
		}
	}
	return nil
}
