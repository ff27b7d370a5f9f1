package note

import (
	"fmt"
	"math"
	"reflect"
	"strconv"
	"strings"

	"github.com/asctl/as/internal/autoscaling/text"
)

// Note is a text from outside, or a JSON array of a code and its values, such as
//
//	["GROUP_COOLS_DOWN","web","2026-12-18T16:32:50Z",["ACTIVITY_ENDED",12,"SCALE_OUT","SUCCESSFUL"]]
//
// A value is a number, a string, or another note. Times and durations are strings.
// It is a string because records keep, compare and share notes by the thousand, and
// because a log entry writes equal strings once. The empty Note says nothing.
type Note string

// longestText bounds a text in a note, in bytes.
const longestText = 1000

// usualSize is enough for most notes, which are then put together on the stack.
const usualSize = 256

// dataBegins is how notes with a code begin.
const dataBegins = `["`

// Text returns a text from outside as a note, shortened to longestText.
func Text(s string) Note {
	s = text.Short(s, longestText)
	if strings.HasPrefix(s, dataBegins) {
		return quoted(s)
	}
	return Note(s)
}

// newNote returns the code with its values, in at most text.MaxLine bytes: values that
// do not fit are left out.
func newNote(code string, values []any) Note {
	const omitted = `"…"`
	b := append(make([]byte, 0, usualSize), dataBegins...)
	b = append(b, code...)
	b = append(b, '"')
	for i, v := range values {
		b = append(b, ',')
		start, following := len(b), len(values)-i-1
		b = appendValue(b, v)
		if len(b)+following*len(","+omitted)+len("]") > text.MaxLine {
			b = append(b[:start], omitted...)
		}
	}
	return Note(append(b, ']'))
}

func appendValue(b []byte, value any) []byte {
	switch v := value.(type) {
	case Note:
		if v.isData() {
			return append(b, v...)
		}
		return appendText(b, string(v))
	case string:
		return appendText(b, v)
	case int:
		return strconv.AppendInt(b, int64(v), 10)
	case int32:
		return strconv.AppendInt(b, int64(v), 10)
	case float64:
		if !math.IsInf(v, 0) && !math.IsNaN(v) { // JSON has no number for them
			return strconv.AppendFloat(b, v, 'g', 6, 64)
		}
	case error:
		return appendText(b, v.Error())
	case fmt.Stringer:
		return appendText(b, v.String())
	}
	if v := reflect.ValueOf(value); v.Kind() == reflect.String {
		return appendText(b, v.String())
	}
	return appendText(b, fmt.Sprint(value))
}

// appendText appends a JSON string. After text.Short only two characters need an
// escape.
func appendText(b []byte, s string) []byte {
	b = append(b, '"')
	for _, c := range []byte(text.Short(s, longestText)) {
		if c == '"' || c == '\\' {
			b = append(b, '\\')
		}
		b = append(b, c)
	}
	return append(b, '"')
}

// String returns the note as a sentence or a part of one.
func (n Note) String() string {
	if !n.isData() {
		return string(n)
	}
	var b strings.Builder
	b.Grow(2 * len(n)) // words are longer than codes
	say(&b, string(n))
	return b.String()
}

// Code returns the note's code, or "" if it is a text.
func (n Note) Code() string {
	if !n.isData() {
		return ""
	}
	return textOf(valuesOf(string(n), nil)[0])
}

// SameCode reports whether two notes differ at most in their values.
func (n Note) SameCode(other Note) bool {
	return n.isData() && other.isData() && valuesOf(string(n), nil)[0] == valuesOf(string(other), nil)[0]
}

// say writes a value in words. See data.go for the form of values.
func say(b *strings.Builder, value string) {
	if value[0] != '[' {
		b.WriteString(sentence(value))
		return
	}
	var few [8]string
	values := valuesOf(value, few[:0])
	if w := wordings[textOf(values[0])]; w != nil {
		w.say(b, values[1:])
		return
	}
	sayAll(b, values, " ") // a newer version has written it
}

// sentence returns what say writes.
func sentence(value string) string {
	switch value[0] {
	case '"':
		return textOf(value)
	case '[':
		return Note(value).String()
	}
	return value
}

func sayAll(b *strings.Builder, values []string, separator string) {
	for i, v := range values {
		if i > 0 {
			b.WriteString(separator)
		}
		say(b, v)
	}
}
