package dialects

import (
	"context"
	"maps"
	"reflect"
	"slices"
	"strings"
)

// Operation is one operation of a cloud's API.
type Operation struct {
	in, out reflect.Type
	run     func(context.Context, *Call, any) (any, error)
}

// None is a request without members, or a response that lacks even an empty result.
type None struct{}

// Op returns the operation that a function carries out. In and Out are structs; see Style. A member ClientToken of In
// makes retries safe without any code.
func Op[In, Out any](f func(context.Context, *Call, In) (Out, error)) Operation {
	return Operation{
		in: reflect.TypeFor[In](), out: reflect.TypeFor[Out](),
		run: func(ctx context.Context, c *Call, in any) (any, error) { return f(ctx, c, *in.(*In)) },
	}
}

// Run carries out the operation for the members of a request, and returns its Out.
func (o Operation) Run(ctx context.Context, c *Call, style Style, members Members) (any, error) {
	in := reflect.New(o.in)
	if err := style.Bind(members, in.Interface(), c.KeepWithoutEffect...); err != nil {
		return nil, err
	}
	if token := in.Elem().FieldByName("ClientToken"); token.Kind() == reflect.String {
		c.clientToken = token.String()
	}
	return o.run(ctx, c, in.Interface())
}

// HasResult reports whether the operation's Out is not None.
func (o Operation) HasResult() bool { return o.out != reflect.TypeFor[None]() }

// Members returns the members that the operation accepts: those that act, and the paths of those that are only kept.
func (o Operation) Members(s Style) (acting, kept []string) {
	for _, f := range fieldsOf(o.in) {
		if !f.kept {
			acting = append(acting, s.requestName(f))
		}
		kept = append(kept, s.keptPaths(f)...)
	}
	return acting, kept
}

// keptPaths returns the field if it is kept, and otherwise the kept fields within it.
func (s Style) keptPaths(f field) (paths []string) {
	if f.kept {
		return []string{s.requestName(f)}
	}
	for _, inner := range fieldsOf(innermost(f.typ)) {
		for _, path := range s.keptPaths(inner) {
			paths = append(paths, s.requestName(f)+"."+path)
		}
	}
	return paths
}

// Enum maps a cloud's words to native values.
type Enum[T comparable] map[string]T

// Parse returns the value of a word. The empty word is the zero value.
func (e Enum[T]) Parse(member, word string) (T, error) {
	value, ok := e[word]
	if !ok && word != "" {
		return value, Refuse(member, "must be one of %s, not %.100q", strings.Join(slices.Sorted(maps.Keys(e)), ", "), word)
	}
	return value, nil
}

// ParseAll returns the values of words.
func (e Enum[T]) ParseAll(member string, words []string) ([]T, error) {
	values := make([]T, len(words))
	for i, word := range words {
		var err error
		if values[i], err = e.Parse(member, word); err != nil {
			return nil, err
		}
	}
	return values, nil
}

// Word returns the word for a value: the first in the alphabet if there are several, "" if there is none.
func (e Enum[T]) Word(value T) (first string) {
	for word, v := range e {
		if v == value && (first == "" || word < first) {
			first = word
		}
	}
	return first
}

// Words returns the words for those values that have one.
func (e Enum[T]) Words(values []T) []string {
	return slices.DeleteFunc(Map(values, e.Word), func(word string) bool { return word == "" })
}
