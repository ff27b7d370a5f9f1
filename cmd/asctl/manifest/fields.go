package manifest

import "google.golang.org/protobuf/reflect/protoreflect"

// Fields returns the fields that the spec of the kind can have.
func (k Kind) Fields() []protoreflect.FieldDescriptor {
	return settable(k.Empty.ProtoReflect().Descriptor(), "")
}

// FieldsBelow returns the fields that a manifest can set in a field, or in each item of it. Single values and maps have
// none.
func FieldsBelow(field protoreflect.FieldDescriptor) []protoreflect.FieldDescriptor {
	if field.Message() == nil || field.IsMap() || wellKnown(field.Message()) {
		return nil
	}
	return settable(field.Message(), "-")
}

// Required reports whether Parse refuses a document that lacks the field. The server requires some more.
func Required(field protoreflect.FieldDescriptor) bool { return required(field) }
