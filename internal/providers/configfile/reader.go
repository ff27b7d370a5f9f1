package configfile

import (
	"cmp"
	"encoding"
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"path/filepath"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"

	"go.yaml.in/yaml/v4"

	"github.com/asctl/as/internal/sys/units"
)

// Reader reads parts of a configuration file and collects every mistake in them.
type Reader struct {
	Directory string // where relative paths start
	mistakes  []mistake
}

type mistake struct {
	line int
	text string
}

// Errorf records a mistake at a node. place is the key that the node belongs to, such as providers.compute.local.
func (r *Reader) Errorf(node *yaml.Node, place, format string, args ...any) {
	text := fmt.Sprintf("line %d: %s: ", node.Line, place) + fmt.Sprintf(format, args...)
	r.mistakes = append(r.mistakes, mistake{node.Line, text})
}

// Err returns all mistakes in the order of the file, one a line.
func (r *Reader) Err() error {
	slices.SortFunc(r.mistakes, func(a, b mistake) int {
		return cmp.Or(cmp.Compare(a.line, b.line), strings.Compare(a.text, b.text))
	})
	var errs []error
	for _, m := range r.mistakes {
		errs = append(errs, errors.New(m.text))
	}
	return errors.Join(errs...)
}

// Mapping returns the values of a mapping by key; a key without a value has none.
func (r *Reader) Mapping(node *yaml.Node, place string) map[string]yaml.Node {
	if node.Kind == yaml.AliasNode {
		node = node.Alias
	}
	if node.Kind != yaml.MappingNode {
		if node.Tag != "!!null" {
			r.Errorf(node, place, "must be %s", Accepted(reflect.TypeFor[map[string]any]()))
		}
		return nil
	}
	var values map[string]yaml.Node
	var wrong *yaml.TypeError
	if err := node.Decode(&values); errors.As(err, &wrong) { // keys given twice; the errors begin with their line
		r.mistakes = append(r.mistakes, mistake{node.Line, strings.Join(wrong.Errors, "\n")})
	} else if err != nil {
		r.Errorf(node, place, "%v", err)
	}
	return values
}

// Struct sets the fields of the struct that into points to from the values of a mapping.
func (r *Reader) Struct(values map[string]yaml.Node, place string, into any) {
	target := reflect.ValueOf(into).Elem()
	keys := Keys(target.Type())
	for _, name := range slices.Sorted(maps.Keys(values)) {
		node := values[name]
		i := slices.IndexFunc(keys, func(k Key) bool { return k.Name == name })
		if i < 0 {
			r.Errorf(&node, place, "unknown key %q; the keys are %s", name, names(keys))
			continue
		}
		field := target.FieldByIndex(keys[i].Field.Index)
		r.value(&node, place+"."+name, field)
		if keys[i].Path && field.String() != "" && !filepath.IsAbs(field.String()) {
			field.SetString(filepath.Join(r.Directory, field.String()))
		}
	}
}

func names(keys []Key) string {
	var all []string
	for _, k := range keys {
		all = append(all, k.Name)
	}
	return strings.Join(all, ", ")
}

// value sets one value. It calls itself for the values inside, as deep as the type is.
func (r *Reader) value(node *yaml.Node, place string, target reflect.Value) {
	_, isText := target.Addr().Interface().(encoding.TextUnmarshaler)
	switch kind := target.Kind(); {
	case kind == reflect.Struct && !isText:
		r.Struct(r.Mapping(node, place), place, target.Addr().Interface())
	case kind == reflect.Pointer && target.Type().Elem().Kind() == reflect.Struct:
		target.Set(reflect.New(target.Type().Elem()))
		r.value(node, place, target.Elem())
	case kind == reflect.Slice && target.Type().Elem().Kind() == reflect.Struct && len(Keys(target.Type().Elem())) > 0:
		var items []yaml.Node
		if err := node.Decode(&items); err != nil {
			r.Errorf(node, place, "must be a list of mappings with the keys %s", names(Keys(target.Type().Elem())))
		}
		target.Set(reflect.MakeSlice(target.Type(), len(items), len(items)))
		for n := range items {
			r.value(&items[n], fmt.Sprintf("%s[%d]", place, n), target.Index(n))
		}
	case kind == reflect.Map:
		target.Set(reflect.MakeMap(target.Type()))
		for name, node := range r.Mapping(node, place) {
			element := reflect.New(target.Type().Elem()).Elem()
			r.value(&node, place+"."+name, element)
			target.SetMapIndex(reflect.ValueOf(name), element)
		}
	default:
		if node.Decode(target.Addr().Interface()) == nil {
			return
		}
		if text, err := plain(node, place, target.Type()); err != nil {
			r.Errorf(node, place, "%v", err)
		} else if text == "" || yaml.Unmarshal([]byte(text), target.Addr().Interface()) != nil {
			r.Errorf(node, place, "%smust be %s", quoted(node), Accepted(target.Type()))
		}
	}
}

// plain rewrites what YAML does not know: a duration with days, a boolean in any letter case, or a size with a unit for
// a key that ends in -mib. It returns "" for other values.
func plain(node *yaml.Node, key string, t reflect.Type) (string, error) {
	var text string
	if node.Decode(&text) != nil {
		return "", nil
	}
	if t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	if d, err := units.ParseDuration(text); err == nil && t == reflect.TypeFor[time.Duration]() {
		return d.String(), nil
	}
	if on, err := units.ParseSwitch(text); err == nil && t.Kind() == reflect.Bool {
		return strconv.FormatBool(on), nil
	}
	if strings.HasSuffix(key, "-mib") {
		size, err := units.ParseExactSize(text, units.MiB)
		return strconv.Itoa(int(size)), err
	}
	return "", nil
}

// quoted returns the value for a message; a list or a mapping is left out.
func quoted(node *yaml.Node) string {
	if node.Kind != yaml.ScalarNode {
		return ""
	}
	return fmt.Sprintf("%q ", node.Value)
}

// Accepted describes the values of a type in words, such as "a duration, such as 1m30s".
func Accepted(t reflect.Type) string {
	switch t {
	case reflect.TypeFor[time.Duration]():
		return "a duration, such as 1m30s"
	case reflect.TypeFor[netip.Prefix]():
		return "a network, such as 127.77.0.0/16"
	}
	switch t.Kind() {
	case reflect.Bool:
		return "true or false"
	case reflect.Int, reflect.Int32, reflect.Int64:
		return "an integer"
	case reflect.Uint, reflect.Uint32, reflect.Uint64:
		return "an integer from 0"
	case reflect.Float64:
		return "a number"
	case reflect.Map:
		return "a mapping, such as {key: value}"
	case reflect.Slice:
		return "a list, such as [a, b]"
	default:
		return "text"
	}
}
