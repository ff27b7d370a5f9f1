package dialects

import (
	"bytes"
	"cmp"
	"encoding/xml"
	"fmt"
	"reflect"
	"strconv"
	"time"
)

// Members returns the members of a response, which is a struct, for encoding/json or CBOR.
func (s Style) Members(response any) Members {
	members, _ := s.tree(reflect.ValueOf(response)).(Members)
	return members
}

func (s Style) tree(v reflect.Value) any {
	switch v.Kind() {
	case reflect.Invalid:
		return nil
	case reflect.Pointer, reflect.Interface:
		return s.tree(v.Elem())
	case reflect.Slice:
		items := make([]any, v.Len())
		for i := range items {
			items[i] = s.tree(v.Index(i))
		}
		return items
	case reflect.Map:
		members := Members{}
		for key, value := range v.Seq2() {
			members[key.String()] = s.tree(value)
		}
		return members
	case reflect.Struct:
		if v.Type() == timeType {
			return s.time(v.Interface().(time.Time))
		}
		return s.structTree(v)
	}
	return v.Interface()
}

func (s Style) structTree(v reflect.Value) Members {
	members := Members{}
	for _, f := range fieldsOf(v.Type()) {
		if value := v.FieldByIndex(f.index); !f.isOmitted(value) {
			member := s.tree(value)
			if s.WrapLists && f.item != "" {
				member = Members{f.item: member}
			}
			members[s.name(f)] = member
		}
	}
	return members
}

// WriteXML writes the members of a response, which has no maps, as elements.
func (s Style) WriteXML(to *bytes.Buffer, response any) {
	s.writeContent(to, reflect.ValueOf(response))
}

func (s Style) writeElement(to *bytes.Buffer, name string, v reflect.Value) {
	to.WriteByte('<')
	to.WriteString(name)
	to.WriteByte('>')
	s.writeContent(to, v)
	to.WriteString("</")
	to.WriteString(name)
	to.WriteByte('>')
}

func (s Style) writeContent(to *bytes.Buffer, v reflect.Value) {
	switch v.Kind() {
	case reflect.Invalid:
	case reflect.Pointer, reflect.Interface:
		s.writeContent(to, v.Elem())
	case reflect.String:
		_ = xml.EscapeText(to, []byte(v.String())) // a buffer takes all
	case reflect.Float64:
		to.WriteString(strconv.FormatFloat(v.Float(), 'f', -1, 64))
	case reflect.Slice:
		for i := range v.Len() {
			s.writeElement(to, s.Item, v.Index(i))
		}
	case reflect.Struct:
		if v.Type() == timeType {
			fmt.Fprint(to, s.time(v.Interface().(time.Time)))
		}
		for _, f := range fieldsOf(v.Type()) {
			if value := v.FieldByIndex(f.index); !f.isOmitted(value) {
				inner := s
				inner.Item = cmp.Or(f.item, s.Item)
				inner.writeElement(to, s.name(f), value)
			}
		}
	default:
		fmt.Fprint(to, v.Interface())
	}
}
