package main

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"strings"

	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/asctl/as/cmd/asctl/command"
	"github.com/asctl/as/cmd/asctl/manifest"
)

// kind is a section of the page.
type kind struct {
	Examples string
	// Tables has the fields of the spec first, then those of each mapping in it.
	Tables []*table
}

// table has the fields of one message.
type table struct {
	Title string // such as Group.healthCheck.probe
	Rows  []row
	Notes []string
}

type row struct {
	Name, Type, Range, Default, Example, Meaning string

	path  []string // from the spec
	shown *example // the first that has the field
}

// describer builds the tables. A message gets its table where it is used first; later uses link to it.
type describer struct {
	comments comments
	examples []*example
	titles   map[protoreflect.FullName]string // of the tables, by message
	spelling map[string]string                // of the fields in manifests, by their names in the .proto files
	problems []error
}

// describeKinds returns the sections by the name of the kind, or all that is missing in comments and examples.
func describeKinds(c comments, exampleFile string) (map[string]*kind, error) {
	examples, err := readExamples(exampleFile)
	if err != nil {
		return nil, err
	}
	d := &describer{
		comments: c, examples: examples, titles: map[protoreflect.FullName]string{}, spelling: map[string]string{},
	}
	for _, k := range command.ManifestKinds() {
		d.titles[k.Empty.ProtoReflect().Descriptor().FullName()] = k.Name
		d.learnSpelling(k.Fields())
	}
	kinds := map[string]*kind{}
	for _, k := range command.ManifestKinds() {
		var texts []string
		for _, e := range examples {
			if e.Kind == k.Name {
				texts = append(texts, e.Text)
			}
		}
		kinds[k.Name] = &kind{Examples: strings.Join(texts, "---\n"), Tables: d.tables(k.Name, k.Fields())}
	}
	return kinds, errors.Join(d.problems...)
}

func (d *describer) learnSpelling(fields []protoreflect.FieldDescriptor) {
	for _, field := range fields {
		d.spelling[string(field.Name())] = field.JSONName()
		d.learnSpelling(manifest.FieldsBelow(field))
	}
}

var snakeCase = regexp.MustCompile(`\b[a-z]+(_[a-z]+)+\b`)

// respellFields writes the names of fields in a comment as manifests do. Other names, such as those of metrics and of
// an event's attributes, stay.
func (d *describer) respellFields(text string) string {
	if strings.Contains(text, "The attributes are ") {
		return text
	}
	return snakeCase.ReplaceAllStringFunc(text, func(name string) string { return cmp.Or(d.spelling[name], name) })
}

// tables returns the table of the fields, and those of the messages below them that have none yet.
func (d *describer) tables(title string, fields []protoreflect.FieldDescriptor) []*table {
	t := &table{Title: title, Notes: d.exclusions(fields[0].ContainingMessage())}
	tables := []*table{t}
	for _, field := range fields {
		if field.Name() == "external_names" { // the page describes it once for all kinds
			continue
		}
		name := title + "." + field.JSONName()
		below := manifest.FieldsBelow(field)
		if below != nil && d.titles[field.Message().FullName()] == "" {
			d.titles[field.Message().FullName()] = name
			tables = append(tables, d.tables(name, below)...)
		}
		r, err := d.row(name, field)
		if err != nil {
			d.problems = append(d.problems, fmt.Errorf("%s (%s): %w", name, field.FullName(), err))
		}
		t.Rows = append(t.Rows, r)
	}
	return tables
}

// exclusions returns a sentence for each set of fields that exclude each other.
func (d *describer) exclusions(message protoreflect.MessageDescriptor) []string {
	var sentences []string
	for i := range message.Oneofs().Len() {
		oneof := message.Oneofs().Get(i)
		var names []string
		for j := range oneof.Fields().Len() {
			names = append(names, "`"+oneof.Fields().Get(j).JSONName()+"`")
		}
		count := "at most"
		if takeApart(d.comments[oneof.FullName()]).required {
			count = "exactly"
		}
		if last := len(names) - 1; last > 0 {
			list := strings.Join(names[:last], ", ") + " and " + names[last]
			sentences = append(sentences, "Set "+count+" one of "+list+".")
		}
	}
	return sentences
}

// row describes the field with a name such as Group.healthCheck.probe.
func (d *describer) row(name string, field protoreflect.FieldDescriptor) (row, error) {
	kindName, path, _ := strings.Cut(name, ".")
	f := takeApart(d.respellFields(d.comments[field.FullName()]))
	r := row{
		Name: field.JSONName(), Range: rangeOf(field, f), Default: d.defaultOf(field, f),
		Meaning: f.meaning + d.enumValues(field), path: strings.Split(path, "."),
	}
	for _, e := range d.examples {
		hasField := e.Kind == kindName && find(&e.Spec, r.path) != nil
		if hasField && r.shown == nil {
			r.shown = e
		}
	}
	switch {
	case f.meaning == "":
		return r, errors.New("it has no comment that says what it means")
	case r.shown == nil:
		return r, errors.New("no document of examples.yaml sets it")
	case manifest.FieldsBelow(field) != nil:
		r.Type = d.linkToTable(field)
		return r, nil
	}
	var typeErr, exampleErr error
	r.Type, typeErr = typeOf(field)
	r.Example, exampleErr = oneLine(find(&r.shown.Spec, r.path))
	needsDefault := r.Type == "duration" || field.HasOptionalKeyword()
	if needsDefault && r.Default == "" {
		return r, errors.New(`its comment has neither a default nor "Required."`)
	}
	return r, errors.Join(typeErr, exampleErr)
}

func (d *describer) linkToTable(field protoreflect.FieldDescriptor) string {
	anchor := strings.ToLower(strings.ReplaceAll(d.titles[field.Message().FullName()], ".", ""))
	if field.IsList() {
		return "list of [mappings](#" + anchor + ")"
	}
	return "[mapping](#" + anchor + ")"
}

var bareCount = regexp.MustCompile(`^at most \d+\b`)

// rangeOf prefers the comment to the rules, because the server checks more than these.
func rangeOf(field protoreflect.FieldDescriptor, f facts) string {
	limits := cmp.Or(f.limits, ruleLimits(field))
	if field.Cardinality() == protoreflect.Repeated {
		return bareCount.ReplaceAllString(limits, "$0 entries")
	}
	return respellDurations(limits)
}

func (d *describer) defaultOf(field protoreflect.FieldDescriptor, f facts) string {
	switch {
	case field.Name() == "adjustment_type": // the API requires it, and asctl fills it in
		return "`CHANGE_IN_CAPACITY`"
	case f.required, manifest.Required(field):
		return "required"
	case f.byDefault != "":
		return markDefault(respellDurations(f.byDefault))
	case field.IsList(), field.HasPresence(), field.IsMap(), field.Kind() == protoreflect.StringKind:
		return ""
	case field.Enum() != nil:
		unspecified := d.comments[field.Enum().Values().ByNumber(0).FullName()]
		return markDefault(strings.TrimSuffix(strings.TrimPrefix(unspecified, "Means "), "."))
	}
	return markDefault(field.Default().String())
}

// enumValues returns a line for each value of an enum, with its comment if it has one.
func (d *describer) enumValues(field protoreflect.FieldDescriptor) string {
	if field.Enum() == nil {
		return ""
	}
	var lines strings.Builder
	for i := range field.Enum().Values().Len() {
		value := field.Enum().Values().Get(i)
		if !accepts(field, value) {
			continue
		}
		fmt.Fprintf(&lines, "<br>`%s`", value.Name())
		if comment := d.comments[value.FullName()]; comment != "" {
			lines.WriteString(": " + d.respellFields(comment))
		}
	}
	return lines.String()
}
