package dialects

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"
)

// Bind sets the fields of the struct that to points to. It refuses by name the first member that has a wrong form, or else
// all that are not supported. keep has the names of Config.KeepWithoutEffect.
func (s Style) Bind(members Members, to any, keep ...string) error {
	b := &binder{Style: s, keep: keep}
	if err := b.bind("", members, reflect.ValueOf(to).Elem()); err != nil {
		return err
	}
	return b.unsupported.err()
}

type binder struct {
	Style
	lenient  bool // skip unknown members, and require none
	embedded int  // values so far in texts that hold JSON

	keep        []string
	unsupported unsupportedMembers
}

func (b *binder) bind(path string, from any, to reflect.Value) error {
	kind := to.Kind()
	switch {
	case from == nil:
		return nil
	case kind == reflect.Pointer:
		if from == "" && to.Type().Elem().Kind() != reflect.String {
			return nil
		}
		to.Set(reflect.New(to.Type().Elem()))
		return b.bind(path, from, to.Elem())
	case kind != reflect.Slice && kind != reflect.Map && (kind != reflect.Struct || to.Type() == timeType):
		return bindScalar(path, from, to)
	}
	if text, ok := from.(string); ok { // forms have empty lists as empty texts, and some whole members as JSON
		if b.embedded += countJSON([]byte(text)); b.embedded > maxValues {
			return tooManyValues()
		}
		if err := decodeJSON([]byte(cmp.Or(text, "{}")), &from); err != nil || checkSize(from) != nil {
			return Refuse(path, "must be a list or a structure")
		}
	}
	if kind == reflect.Slice {
		return b.bindList(path, from, to)
	}
	members, ok := from.(Members)
	if !ok {
		return Refuse(path, "must be a structure")
	}
	if kind == reflect.Struct {
		return b.bindStruct(path, members, to)
	}
	to.Set(reflect.MakeMap(to.Type()))
	for _, key := range slices.Sorted(maps.Keys(members)) {
		value := reflect.New(to.Type().Elem()).Elem()
		if err := b.bind(path+"."+key, members[key], value); err != nil {
			return err
		}
		to.SetMapIndex(reflect.ValueOf(key), value)
	}
	return nil
}

func (b *binder) bindStruct(path string, members Members, to reflect.Value) error {
	if path != "" {
		path += "."
	}
	fields := fieldsOf(to.Type())
	sent := make([]bool, len(fields))
	for _, name := range slices.Sorted(maps.Keys(members)) {
		value := members[name]
		i := slices.IndexFunc(fields, func(f field) bool { return name == f.name || name == f.in && name != "" || name == b.name(f) })
		switch {
		case i < 0 && (b.lenient || isEmpty(value)):
			continue
		case i < 0:
			b.unsupported.add(path+name, field{})
			continue
		case sent[i]:
			return Refuse(path+name, "was also sent under another name")
		case !b.lenient && !fields[i].supports(value, b.keep):
			b.unsupported.add(path+name, fields[i])
		}
		sent[i] = value != nil && value != ""
		if err := b.bind(path+name, value, to.FieldByIndex(fields[i].index)); err != nil {
			return err
		}
	}
	if b.lenient || len(b.unsupported.paths) > 0 { // an unsupported member may stand in for a required one
		return nil
	}
	for i, f := range fields {
		if f.required && !sent[i] {
			return Refuse(path+b.requestName(f), "is required")
		}
	}
	return nil
}

// requestName returns the name that requests mostly use for a field.
func (s Style) requestName(f field) string {
	f.out = ""
	return s.name(f)
}

// bindList reads a list, or the numbered members that a form has in its place.
func (b *binder) bindList(path string, from any, to reflect.Value) error {
	items, ok := from.([]any)
	if numbered, isForm := from.(Members); isForm {
		if inner, wrapped := numbered["member"].(Members); wrapped && len(numbered) == 1 {
			numbered = inner
		}
		ok = true
		byNumber := func(a, b string) int { return cmp.Or(len(a)-len(b), strings.Compare(a, b)) }
		for _, n := range slices.SortedFunc(maps.Keys(numbered), byNumber) {
			_, err := strconv.ParseUint(n, 10, 32)
			ok, items = ok && err == nil, append(items, numbered[n])
		}
	}
	if !ok {
		return Refuse(path, "must be a list")
	}
	to.Set(reflect.MakeSlice(to.Type(), len(items), len(items)))
	for i, item := range items {
		path := path + "." + strconv.Itoa(i+1)
		if item == nil { // it would pass as a structure without its required members
			return Refuse(path, "must not be null")
		}
		if err := b.bind(path, item, to.Index(i)); err != nil {
			return err
		}
	}
	return nil
}

// scalar returns the text of a single value.
func scalar(v any) (string, bool) {
	switch v := v.(type) {
	case string, bool, json.Number, int64, uint64:
		return fmt.Sprint(v), true
	case float64:
		return strconv.FormatFloat(v, 'f', -1, 64), true
	case time.Time:
		return v.Format(time.RFC3339Nano), true
	}
	return "", false
}

func bindScalar(path string, from any, to reflect.Value) error {
	text, ok := scalar(from)
	switch {
	case !ok || !utf8.ValidString(text):
		return Refuse(path, "must be a single value, in UTF-8")
	case to.Kind() == reflect.String:
		to.SetString(text)
	case text == "":
	case to.Kind() == reflect.Bool:
		if !strings.EqualFold(text, "true") && !strings.EqualFold(text, "false") {
			return Refuse(path, "must be true or false")
		}
		to.SetBool(strings.EqualFold(text, "true"))
	case to.CanInt():
		n, err := strconv.ParseInt(text, 10, to.Type().Bits())
		if err != nil {
			return Refuse(path, "must be a whole number of at most %d bits", to.Type().Bits())
		}
		to.SetInt(n)
	case to.CanFloat():
		x, err := strconv.ParseFloat(text, 64)
		if err != nil || math.IsNaN(x) || math.IsInf(x, 0) {
			return Refuse(path, "must be a finite number")
		}
		to.SetFloat(x)
	default:
		t, ok := parseTime(text)
		if !ok {
			return Refuse(path, "must be a time such as 2030-01-02T15:04:05Z")
		}
		to.Set(reflect.ValueOf(t))
	}
	return nil
}

// parseTime reads RFC 3339, also without seconds, and seconds since 1970.
func parseTime(text string) (time.Time, bool) {
	for _, layout := range []string{time.RFC3339Nano, "2006-01-02T15:04Z07:00"} {
		if t, err := time.Parse(layout, text); err == nil {
			return t.UTC(), true
		}
	}
	const year9999 = 253402300799
	seconds, err := strconv.ParseFloat(text, 64)
	return time.UnixMilli(int64(math.Round(seconds * 1000))).UTC(), err == nil && seconds >= 0 && seconds <= year9999
}
