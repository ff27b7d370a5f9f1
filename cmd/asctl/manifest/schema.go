package manifest

import (
	"encoding/json"
	"fmt"
	"strings"

	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/asctl/as/internal/sys/units"
)

type object = map[string]any

// Schema returns a JSON Schema of documents for editors. It checks names, shapes and enums; ranges are left to Parse.
func Schema(kinds []Kind) ([]byte, error) {
	var names []string
	var cases []object
	for _, k := range kinds {
		names = append(names, k.Name)
		metadata := object{"not": object{"required": []string{"group"}}}
		if k.InGroup {
			metadata = object{"required": []string{"group"}}
		}
		cases = append(cases, object{
			"if":   object{"required": []string{"kind"}, "properties": object{"kind": object{"pattern": anyCase(k.Name)}}},
			"then": object{"properties": object{"metadata": metadata, "spec": messageSchema(k.Empty.ProtoReflect().Descriptor(), "")}},
		})
	}
	id := object{"type": "string", "pattern": "^[a-z]([a-z0-9-]{0,61}[a-z0-9])?$"}
	return json.MarshalIndent(object{
		"$schema": "http://json-schema.org/draft-07/schema#", "title": "AS manifest",
		"type": "object", "required": []string{"kind", "metadata"}, "additionalProperties": false,
		"patternProperties": object{"^x-": object{}},
		"properties": object{
			"apiVersion": object{"type": "string", "pattern": apiVersion.String()},
			"kind":       namesSchema(names),
			"metadata": object{
				"type": "object", "required": []string{"name"}, "additionalProperties": false,
				"properties": object{
					"name": id, "namespace": id, "group": id, "labels": mapSchema(typed("string", "number", "boolean")),
					"annotations": typed("object"),
				},
			},
			"spec": typed("object"),
		},
		"allOf": cases,
	}, "", "  ")
}

// messageSchema has the names in snake case as patterns, which editors accept and do not offer.
func messageSchema(m protoreflect.MessageDescriptor, prefix string) object {
	properties, patterns := object{}, object{}
	var all []object
	for _, field := range settable(m, prefix) {
		schema := valueSchema(field)
		if field.IsList() {
			schema = object{"type": "array", "items": schema}
		}
		properties[field.JSONName()] = schema
		present := object{"required": []string{field.JSONName()}}
		if name := string(field.Name()); name != field.JSONName() {
			patterns["^"+name+"$"] = schema
			present = anyOf(present, object{"required": []string{name}})
		}
		if required(field) {
			all = append(all, present)
		}
	}
	if m.FullName() == fileType {
		properties["from"] = typed("string")
	}
	schema := object{"type": "object", "properties": properties, "patternProperties": patterns, "additionalProperties": false}
	if all != nil {
		schema["allOf"] = all
	}
	return schema
}

// valueSchema returns the schema of a field, or of one item of a list.
func valueSchema(field protoreflect.FieldDescriptor) object {
	switch kind := messageType(field); {
	case field.IsMap():
		return mapSchema(valueSchema(field.MapValue()))
	case kind == structType:
		return typed("object")
	case kind == valueType:
		return typed("string", "integer")
	case kind == durationType:
		return anyOf(object{"type": "string", "pattern": `^[-+]?(0|([0-9.]+(d|h|m|s|ms|us|µs|ns))+)$`, "examples": []string{"30s", "7d"}},
			object{"const": 0})
	case kind == timestampType:
		return object{"type": "string", "pattern": `^[0-9]{4}-[0-9]{2}-[0-9]{2}[Tt ]`, "examples": []string{example(field)}}
	case kind == referenceType, kind == zoneType:
		return anyOf(typed("string", "number"), messageSchema(field.Message(), "-"))
	case kind != "":
		return messageSchema(field.Message(), "-")
	case field.Enum() != nil:
		return namesSchema(enumNames(field))
	case field.Kind() == protoreflect.BoolKind:
		return anyOf(typed("boolean"), object{"type": "string", "pattern": anyCase("true", "false", "yes", "no", "on", "off")})
	case field.Kind() == protoreflect.StringKind:
		return typed("string", "number", "boolean")
	case field.Name() == "cpu_millis", sizeUnits[unitOf(field)] != 0, unitOf(field) == "mbps":
		return object{"type": []string{"number", "string"}, "pattern": `^[0-9.]+ ?[A-Za-z]*$`}
	case units.TrimPercent(string(field.Name()), "%") == "":
		return object{"type": []string{"number", "string"}, "pattern": `^[-+]?[0-9.]+( ?%)?$`}
	case field.Kind() == protoreflect.DoubleKind:
		return object{"type": []string{"number", "string"}, "pattern": `^[-+]?[0-9.]+$`}
	}
	return object{"type": []string{"integer", "string"}, "pattern": `^[-+]?[0-9.]+(k|M|Ki|Mi)?$`}
}

func mapSchema(values object) object {
	return anyOf(object{"type": "object", "additionalProperties": values},
		object{"type": "array", "items": object{"type": "string", "pattern": "="}})
}

// namesSchema offers the names as they are, and accepts them in any letter case.
func namesSchema(names []string) object {
	return anyOf(object{"enum": names}, object{"type": "string", "pattern": anyCase(names...)})
}

// anyCase returns a pattern for the names. Patterns of JSON Schema have no flags.
func anyCase(names ...string) string {
	var b strings.Builder
	for _, r := range strings.Join(names, "|") {
		switch upper, lower := strings.ToUpper(string(r)), strings.ToLower(string(r)); {
		case r == '_':
			b.WriteString("[-_]?")
		case upper != lower:
			fmt.Fprintf(&b, "[%s%s]", upper, lower)
		default:
			b.WriteRune(r)
		}
	}
	return "^(" + b.String() + ")$"
}

func typed(types ...string) object { return object{"type": types} }

func anyOf(schemas ...object) object { return object{"anyOf": schemas} }
