package dialects

import (
	"bytes"
	"encoding/json"
	"maps"
	"net/url"
	"reflect"
	"slices"
	"strings"

	"github.com/fxamacker/cbor/v2"
)

// Members are the members of a request in any protocol: nested maps, slices and scalars.
type Members = map[string]any

// A request has at most maxValues values, nested at most maxDepth deep.
const (
	maxValues = 20_000
	maxDepth  = 16
)

// ParseForm reads a query or a form. Unlike net/http it skips nothing.
func ParseForm(text string) (url.Values, error) {
	values, err := url.ParseQuery(text)
	if err != nil {
		return nil, Refuse("the parameters", "cannot be read: %.200v", err)
	}
	return values, nil
}

// FormMembers returns the members of parameters such as A.member.1.B and A.1.B. Bind knows which of them are lists.
func FormMembers(values url.Values) (Members, error) {
	root, count := Members{}, len(values)
	for _, name := range slices.Sorted(maps.Keys(values)) {
		path := strings.SplitN(name, ".", maxDepth+1)
		if len(path) > maxDepth {
			return nil, Refuse(name, "is nested more than %d deep", maxDepth)
		}
		at := root
		for _, part := range path[:len(path)-1] {
			if at[part] == nil {
				at[part] = Members{}
				count++
			}
			var ok bool
			if at, ok = at[part].(Members); !ok {
				return nil, Refuse(name, "is part of a member that has a value itself")
			}
		}
		if count > maxValues {
			return nil, tooManyValues()
		}
		if len(values[name]) != 1 {
			return nil, Refuse(name, "must be sent once")
		}
		at[path[len(path)-1]] = values[name][0]
	}
	return root, checkSize(root)
}

// JSONMembers returns the members of a JSON object. An empty text has none.
func JSONMembers(data []byte) (Members, error) {
	members := Members{}
	if len(bytes.TrimSpace(data)) == 0 {
		return members, nil
	}
	if err := decodeJSON(data, &members); err != nil {
		return nil, Refuse("the body", "is not a JSON object: %.200v", err)
	}
	if members == nil { // null
		members = Members{}
	}
	return members, checkSize(members)
}

func decodeJSON(data []byte, to any) error {
	if countJSON(data) > maxValues { // before they take memory
		return Refuse("it", "has more than %d values", maxValues)
	}
	if !json.Valid(data) {
		return json.Unmarshal(data, to) // says where
	}
	d := json.NewDecoder(bytes.NewReader(data))
	d.UseNumber()
	return d.Decode(to)
}

// CBORMembers returns the members of a CBOR map. An empty body has none.
func CBORMembers(data []byte) (Members, error) {
	members := Members{}
	if len(data) == 0 {
		return members, nil
	}
	if countCBOR(data) > 2*maxValues { // each value may have a key
		return nil, tooManyValues()
	}
	mode, err := cbor.DecOptions{
		MaxNestedLevels: maxDepth, MaxArrayElements: maxValues, MaxMapPairs: maxValues,
		DupMapKey: cbor.DupMapKeyEnforcedAPF, DefaultMapType: reflect.TypeFor[Members](),
	}.DecMode()
	if err == nil {
		err = mode.Unmarshal(data, &members)
	}
	if err != nil {
		return nil, Refuse("the body", "is not a CBOR map: %.200v", err)
	}
	return members, checkSize(members)
}

func checkSize(v any) error {
	left := maxValues
	var fits func(v any, depth int) bool
	fits = func(v any, depth int) bool {
		left--
		return left >= 0 && depth <= maxDepth && !slices.ContainsFunc(children(v), func(e any) bool { return !fits(e, depth+1) })
	}
	if !fits(v, 0) {
		return tooManyValues()
	}
	return nil
}

func tooManyValues() error {
	return Refuse("the request", "has more than %d values, or is nested more than %d deep", maxValues, maxDepth)
}

func children(v any) []any {
	if members, ok := v.(Members); ok {
		return slices.Collect(maps.Values(members))
	}
	list, _ := v.([]any)
	return list
}

// isEmpty reports whether a member asks for nothing: all its values are false, 0 or empty.
func isEmpty(v any) bool {
	if text, ok := scalar(v); ok {
		return slices.Contains([]string{"", "false", "False", "0", "0.0", "[]", "{}"}, text)
	}
	switch v.(type) {
	case nil, Members, []any:
		return !slices.ContainsFunc(children(v), func(e any) bool { return !isEmpty(e) })
	}
	return false
}
