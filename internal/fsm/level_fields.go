package fsm

import (
	"fmt"
	"reflect"
	"strconv"
	"sync"
)

// CheckLevels makes a put panic if the record has a field set whose tag names a higher level than the state has, and
// a delete if the log cannot carry its key. It is for tests and must be called before the first Begin.
func (m *Machine) CheckLevels() { m.checksLevels = true }

func checkFieldLevels(record any, level int32) error {
	if level >= StateLevel {
		return nil
	}
	return checkValueLevels(reflect.ValueOf(record), level)
}

func checkValueLevels(v reflect.Value, level int32) error {
	switch v.Kind() {
	case reflect.Pointer:
		return checkValueLevels(v.Elem(), level)
	case reflect.Slice, reflect.Array, reflect.Map:
		for _, element := range v.Seq2() {
			if err := checkValueLevels(element, level); err != nil {
				return err
			}
		}
	case reflect.Struct:
		for _, f := range leveledFields(v.Type()) {
			if f.level > level && isSet(v.Field(f.index)) {
				return fmt.Errorf("%s.%s needs state level %d", v.Type().Name(), v.Type().Field(f.index).Name, f.level)
			}
			if err := checkValueLevels(v.Field(f.index), level); err != nil {
				return err
			}
		}
	}
	return nil
}

// isSet reports whether a field with omitempty is encoded.
func isSet(v reflect.Value) bool {
	if v.Kind() == reflect.Slice || v.Kind() == reflect.Map {
		return v.Len() > 0
	}
	return !v.IsZero()
}

// leveledField is a field that has a level, or contains structs whose fields may have one.
type leveledField struct {
	index int
	level int32
}

var leveledFieldsByType sync.Map

func leveledFields(t reflect.Type) []leveledField {
	if known, ok := leveledFieldsByType.Load(t); ok {
		return known.([]leveledField)
	}
	var fields []leveledField
	for f := range t.Fields() {
		level, _ := strconv.Atoi(f.Tag.Get("level")) // a test checks the tags
		if level > 0 || elementType(f.Type).Kind() == reflect.Struct {
			fields = append(fields, leveledField{f.Index[0], int32(level)})
		}
	}
	leveledFieldsByType.Store(t, fields)
	return fields
}

// elementType returns the type behind all pointers, lists and maps.
func elementType(t reflect.Type) reflect.Type {
	switch t.Kind() {
	case reflect.Pointer, reflect.Slice, reflect.Array, reflect.Map:
		return elementType(t.Elem())
	}
	return t
}
