package dialects

import (
	"encoding/json"
	"maps"
	"reflect"
	"strconv"
	"strings"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
)

// Resource is a native resource that dialects can name and annotate.
type Resource interface {
	proto.Message
	GetName() string
	GetEtag() string
	GetExternalNames() map[string]string
	GetDialectFields() map[string]string
}

// A resource stores two kinds of things for a dialect. Members of requests have capitals in their names: Remember stores
// those that a struct tags, Keep a single one, and Recall reads them into a response. Notes are the dialect's own texts,
// under keys in lower case: SetNote stores one, and Note reads it.

// remembered is a dialect's entry in dialect_fields. Members have the names of their fields.
type remembered struct {
	// Kept are the members without effect, which asctl lists. A path such as "Disks.1.Type" is there only to be listed:
	// the value is read from the whole member in Spelling.
	Kept Members `json:"kept,omitempty"`
	// Spelling are translated members as they were sent, and the notes of the dialect.
	Spelling Members `json:"spelling,omitempty"`
}

func (c *Call) remembered(r Resource) remembered {
	var m remembered
	if text := r.GetDialectFields()[c.dialect]; text != "" {
		_ = decodeJSON([]byte(text), &m) // callers of v1 may write any JSON; what does not fit is not returned
	}
	return m
}

// annotate changes what the resource remembers.
func (c *Call) annotate(r Resource, change func(kept, spelling Members)) {
	m := c.remembered(r)
	if m.Kept == nil {
		m.Kept = Members{}
	}
	if m.Spelling == nil {
		m.Spelling = Members{}
	}
	change(m.Kept, m.Spelling)
	var text strings.Builder
	if len(m.Kept)+len(m.Spelling) > 0 {
		e := json.NewEncoder(&text)
		e.SetEscapeHTML(false)
		_ = e.Encode(m) // Bind lets in nothing that JSON lacks
	}
	c.setEntry(r, "dialect_fields", strings.TrimSpace(text.String()))
}

// setEntry sets the dialect's entry in a map of the resource, or removes it for the empty value.
func (c *Call) setEntry(r Resource, field protoreflect.Name, value string) {
	m := r.ProtoReflect()
	entries, key := m.Mutable(m.Descriptor().Fields().ByName(field)).Map(), protoreflect.ValueOfString(c.dialect).MapKey()
	if value == "" {
		entries.Clear(key)
	} else {
		entries.Set(key, protoreflect.ValueOfString(value))
	}
}

// Remember stores the members of a request, a struct, that are tagged kept or spelling or have kept members within. A
// member that was not sent keeps its value, and one that was sent empty loses it.
func (c *Call) Remember(r Resource, request any) {
	v := reflect.Indirect(reflect.ValueOf(request))
	c.annotate(r, func(kept, spelling Members) {
		for _, f := range fieldsOf(v.Type()) {
			value := v.FieldByIndex(f.index)
			if value.IsZero() || !f.spelling && len(Style{}.keptPaths(f)) == 0 {
				continue
			}
			for path := range kept {
				if path == f.name || strings.HasPrefix(path, f.name+".") {
					delete(kept, path)
				}
			}
			delete(spelling, f.name)
			if sent := reflect.Indirect(value); sent.Kind() == reflect.Slice && sent.Len() == 0 || sent.Kind() == reflect.String && sent.IsZero() {
				continue
			}
			if !f.kept {
				spelling[f.name] = stored(value)
			}
			listKept(kept, f.name, f, value)
		}
	})
}

// stored returns a value under the names of its fields, without the members that were not sent.
func stored(v reflect.Value) any {
	switch v = reflect.Indirect(v); {
	case v.Kind() == reflect.Slice:
		items := make([]any, v.Len())
		for i := range items {
			items[i] = stored(v.Index(i))
		}
		return items
	case v.Kind() == reflect.Struct && v.Type() != timeType:
		members := Members{}
		for _, f := range fieldsOf(v.Type()) {
			if value := v.FieldByIndex(f.index); !value.IsZero() {
				members[f.name] = stored(value)
			}
		}
		return members
	}
	return Style{}.tree(v)
}

// listKept adds the value of a field if it is kept, and otherwise the kept values within it.
func listKept(kept Members, path string, f field, v reflect.Value) {
	switch inner := reflect.Indirect(v); {
	case v.IsZero():
	case f.kept:
		kept[path] = stored(v)
	case inner.Kind() == reflect.Slice:
		for i := range inner.Len() {
			listKept(kept, path+"."+strconv.Itoa(i+1), f, inner.Index(i))
		}
	default:
		for _, g := range fieldsOf(inner.Type()) {
			listKept(kept, path+"."+g.name, g, inner.FieldByIndex(g.index))
		}
	}
}

// Recall sets the fields of the struct that to points to, from the members of the same names that Remember has stored.
// The caller then replaces each spelling that no longer translates to the native value.
func (c *Call) Recall(r Resource, to any) {
	m, v := c.remembered(r), reflect.ValueOf(to).Elem()
	for _, f := range fieldsOf(v.Type()) {
		for _, members := range []Members{m.Kept, m.Spelling} {
			_ = (&binder{lenient: true}).bind(f.name, members[f.name], v.FieldByIndex(f.index)) // as in remembered
		}
	}
}

// Forget removes all that the resource remembers, for a request that replaces it.
func (c *Call) Forget(r Resource) { c.setEntry(r, "dialect_fields", "") }

// ForgetMembers removes the members that the resource remembers, but not the notes.
func (c *Call) ForgetMembers(r Resource) {
	c.annotate(r, func(kept, spelling Members) {
		clear(kept)
		maps.DeleteFunc(spelling, func(key string, _ any) bool { return key != strings.ToLower(key) })
	})
}

// Keep lists a value as without effect, for a member that has none only in some cases. The empty value removes it.
func (c *Call) Keep(r Resource, path, value string) {
	c.annotate(r, func(kept, _ Members) { setOrDelete(kept, path, value) })
}

// SetNote stores a text of the dialect under a key in lower case, which no member has. The empty text removes it.
func (c *Call) SetNote(r Resource, key, text string) {
	c.annotate(r, func(_, spelling Members) { setOrDelete(spelling, key, text) })
}

// Note returns what SetNote has stored.
func (c *Call) Note(r Resource, key string) string {
	text, _ := c.remembered(r).Spelling[key].(string)
	return text
}

func setOrDelete(members Members, key, value string) {
	if members[key] = value; value == "" {
		delete(members, key)
	}
}
