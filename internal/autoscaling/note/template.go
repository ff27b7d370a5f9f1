package note

import (
	"strings"
	"time"
)

// A wording is text with values in it:
//
//	{name}          the next value
//	{name:time}     the next value, a time, without fractions of a second
//	{names...; }    all values that follow, with "; " between them
//	[text {name}]   is left out if its first value is empty or 0
type wording []part

type part struct {
	text     string
	value    int // index of the value; -1: the part is text
	time     bool
	all      bool
	between  string
	optional wording
}

// wordings has the wording of each code.
var wordings = map[string]wording{}

// define adds a line to the table and returns the function that makes its notes.
func define(code, template string) func(values ...any) Note {
	if wordings[code] != nil {
		panic("note: code " + code + " is used twice")
	}
	next := 0
	wordings[code] = parse(template, &next)
	return func(values ...any) Note { return newNote(code, values) }
}

// parse reads a template whose first value has the number next.
func parse(template string, next *int) (w wording) {
	for template != "" {
		at := strings.IndexAny(template, "{[")
		if at < 0 {
			return append(w, part{text: template, value: -1})
		}
		if at > 0 {
			w = append(w, part{text: template[:at], value: -1})
		}
		closing := "}"
		if template[at] == '[' {
			closing = "]"
		}
		inner, rest, _ := strings.Cut(template[at+1:], closing)
		template = rest
		if closing == "]" {
			first := *next
			w = append(w, part{value: first, optional: parse(inner, next)})
			continue
		}
		name, between, all := strings.Cut(inner, "...")
		w = append(w, part{value: *next, time: strings.HasSuffix(name, ":time"), all: all, between: between})
		*next++
	}
	return w
}

// say writes the wording with the values in it.
func (w wording) say(b *strings.Builder, values []string) {
	for _, p := range w {
		switch {
		case p.value < 0:
			b.WriteString(p.text)
		case p.value >= len(values):
		case p.optional != nil:
			if s := sentence(values[p.value]); s != "" && s != "0" {
				p.optional.say(b, values)
			}
		case p.all:
			sayAll(b, values[p.value:], p.between)
		case p.time:
			b.WriteString(withoutFraction(sentence(values[p.value])))
		default:
			say(b, values[p.value])
		}
	}
}

func withoutFraction(s string) string {
	t, err := time.Parse(time.RFC3339Nano, s)
	if err != nil {
		return s
	}
	return t.Truncate(time.Second).Format(time.RFC3339)
}
