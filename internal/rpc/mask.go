package rpc

import (
	"strings"

	"go.einride.tech/aip/fieldmask"
	"google.golang.org/genproto/googleapis/api/annotations"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/known/fieldmaskpb"

	"github.com/asctl/as/internal/autoscaling"
)

// Mask is the set of fields of a resource that an update changes.
type Mask struct {
	paths *fieldmaskpb.FieldMask // normalised; nil: all that are set
}

// ParseMask reads an update mask, in either case style. Fields that only the service
// writes are left out, so that a resource can be sent back as it was read; so is the
// etag, which is checked in any case. A path into a map or a free-form object stands
// for all of it.
func ParseMask(given *fieldmaskpb.FieldMask, resource proto.Message) (Mask, error) {
	if paths := given.GetPaths(); len(paths) == 0 || len(paths) == 1 && paths[0] == "" { // REST sends one empty path
		return Mask{}, nil
	}
	d := resource.ProtoReflect().Descriptor()
	paths := &fieldmaskpb.FieldMask{}
	for _, path := range given.GetPaths() {
		if path == "*" {
			paths.Paths = []string{"*"}
			return Mask{paths}, nil
		}
		normal, writable, err := normalisePath(d, path)
		if err != nil {
			return Mask{}, err
		}
		if writable {
			paths.Paths = append(paths.Paths, normal)
		}
	}
	if len(paths.Paths) == 0 {
		return Mask{&fieldmaskpb.FieldMask{Paths: []string{"name"}}}, nil // changes nothing
	}
	return Mask{paths}, nil
}

func normalisePath(d protoreflect.MessageDescriptor, path string) (normal string, writable bool, err error) {
	var parts []string
	for _, part := range strings.Split(path, ".") {
		f := fieldNamed(d, part)
		if f == nil {
			return "", false, autoscaling.FieldErrorf("update_mask", "%s has no field %q", d.Name(), path)
		}
		if len(parts) == 0 && !isWritable(f) {
			return "", false, nil
		}
		parts = append(parts, string(f.Name()))
		if f.IsMap() || f.IsList() || f.Message() == nil || strings.HasPrefix(string(f.Message().FullName()), "google.protobuf.") {
			break
		}
		d = f.Message()
	}
	return strings.Join(parts, "."), true, nil
}

// isWritable reports whether callers write the field.
func isWritable(f protoreflect.FieldDescriptor) bool {
	if f.Name() == "etag" {
		return false
	}
	behaviours, _ := proto.GetExtension(f.Options(), annotations.E_FieldBehavior).([]annotations.FieldBehavior)
	for _, b := range behaviours {
		if b == annotations.FieldBehavior_OUTPUT_ONLY || b == annotations.FieldBehavior_IDENTIFIER {
			return false
		}
	}
	return true
}

// Names reports whether the update changes a top-level field of the resource.
func (m Mask) Names(resource proto.Message, field string) bool {
	if m.paths == nil || m.paths.Paths[0] == "*" {
		d := resource.ProtoReflect().Descriptor().Fields().ByName(protoreflect.Name(field))
		return resource.ProtoReflect().Has(d)
	}
	for _, p := range m.paths.Paths {
		if p == field {
			return true
		}
	}
	return false
}

// Apply writes the masked fields of from into to. from may be shared: it is only
// read. Both are of the same type.
func (m Mask) Apply(to, from proto.Message) {
	fieldmask.Update(m.paths, to, proto.Clone(from))
}
