package autoscaling

import (
	"encoding/json"
	"maps"
	"slices"
	"unicode/utf8"
)

// MaxDialectText bounds the bytes of one entry of Meta.DialectFields.
const MaxDialectText = 16 << 10

// ValidateMeta checks the id, labels, external names and dialect fields of a resource. idField is
// the name of the id in the request, for example "group_id".
func ValidateMeta(idField string, m *Meta) error {
	if !ValidID(m.ID) {
		return FieldErrorf(idField, "%q is invalid: an id has %s", m.ID, IDSyntax)
	}
	return first(
		checkLabels(m.Labels),
		checkNames("external_names", m.ExternalNames, 16, 63, 1, 255),
		checkDialectFields(m.DialectFields),
	)
}

func checkLabels(labels map[string]string) error {
	return checkNames("labels", labels, 64, 128, 0, 256)
}

// checkNames is checkTexts in characters and not in bytes, as the clouds limit their tags and names.
func checkNames(field string, m map[string]string, pairs, mostKey, leastValue, mostValue int) error {
	check := func(field, v string, least, most int) error {
		if n := utf8.RuneCountInString(v); n > most {
			return FieldErrorf(field, "must have %d to %d characters, not %d", least, most, n)
		}
		return checkLength(field, v, least, most*utf8.UTFMax)
	}
	err := checkCount(field, len(m), pairs)
	for _, k := range sortedKeys(m) {
		err = first(err, check(field+": key", k, 1, mostKey), check(field+"["+k+"]", m[k], leastValue, mostValue))
	}
	return err
}

func checkDialectFields(m map[string]string) error {
	if err := checkTexts("dialect_fields", m, 8, 1, MaxDialectText); err != nil {
		return err
	}
	for _, dialect := range sortedKeys(m) {
		if !json.Valid([]byte(m[dialect])) {
			return FieldErrorf("dialect_fields["+dialect+"]", "must be JSON text")
		}
	}
	return nil
}

func sortedKeys[V any](m map[string]V) []string { return slices.Sorted(maps.Keys(m)) }
