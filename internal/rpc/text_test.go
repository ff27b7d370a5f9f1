package rpc

import (
	"strings"
	"testing"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/text"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// eachStringField gives make's message once for each of its string fields, nested
// ones included, with the string set in it.
func eachStringField(m protoreflect.MessageType, s string, depth int, visit func(path string, f protoreflect.FieldDescriptor, m protoreflect.Message)) {
	if depth == 0 {
		return
	}
	fields := m.Descriptor().Fields()
	for i := range fields.Len() {
		f := fields.Get(i)
		name := string(f.Name())
		switch {
		case f.IsMap() && f.MapValue().Message() != nil:
			inner := m.New().Mutable(f).Map().NewValue().Message().Type()
			eachStringField(inner, s, depth-1, func(path string, at protoreflect.FieldDescriptor, m2 protoreflect.Message) {
				whole := m.New()
				whole.Mutable(f).Map().Set(protoreflect.ValueOfString("k").MapKey(), protoreflect.ValueOfMessage(m2))
				visit(name+"[k]."+path, at, whole)
			})
		case f.IsMap():
			if f.MapKey().Kind() == protoreflect.StringKind && f.MapValue().Kind() == protoreflect.StringKind {
				whole := m.New()
				whole.Mutable(f).Map().Set(protoreflect.ValueOfString("k").MapKey(), protoreflect.ValueOfString(s))
				visit(name+"[k]", f, whole)
				whole = m.New()
				whole.Mutable(f).Map().Set(protoreflect.ValueOfString(s).MapKey(), protoreflect.ValueOfString("v"))
				visit(name+": key", f.MapKey(), whole)
			}
		case f.Kind() == protoreflect.StringKind && f.IsList():
			whole := m.New()
			whole.Mutable(f).List().Append(protoreflect.ValueOfString(s))
			visit(name+"[0]", f, whole)
		case f.Kind() == protoreflect.StringKind:
			whole := m.New()
			whole.Set(f, protoreflect.ValueOfString(s))
			visit(name, f, whole)
		case f.Message() != nil && f.IsList():
			inner := m.New().Mutable(f).List().NewElement().Message().Type()
			eachStringField(inner, s, depth-1, func(path string, at protoreflect.FieldDescriptor, m2 protoreflect.Message) {
				whole := m.New()
				whole.Mutable(f).List().Append(protoreflect.ValueOfMessage(m2))
				visit(name+"[0]."+path, at, whole)
			})
		case f.Message() != nil:
			inner := m.New().Mutable(f).Message().Type()
			eachStringField(inner, s, depth-1, func(path string, at protoreflect.FieldDescriptor, m2 protoreflect.Message) {
				whole := m.New()
				whole.Set(f, protoreflect.ValueOfMessage(m2))
				visit(name+"."+path, at, whole)
			})
		}
	}
}

// TestEveryStringOfEveryRequestIsChecked walks the whole API: no field that is added
// one day can be forgotten.
func TestEveryStringOfEveryRequestIsChecked(t *testing.T) {
	seen := map[protoreflect.FullName]bool{}
	for _, s := range []string{"\xff\xfe", "a\x00b", "\x1b[31m", "x\x7f", "x\u0085", "two\nlines", strings.Repeat("x", text.MaxLines+1), strings.Repeat("x", text.MaxLine+1)} {
		for _, request := range requests() {
			eachStringField(request.ProtoReflect().Type(), s, 6, func(path string, f protoreflect.FieldDescriptor, m protoreflect.Message) {
				seen[f.FullName()] = true
				err := checkTexts(m.Interface())
				isFile := f.FullName() == fileContent && text.CheckFile(s) == nil
				if isFile || multiline[f.FullName()] && text.CheckLines(s) == nil || isVerbatim(f) && text.CheckVerbatim(s) == nil {
					if err != nil {
						t.Errorf("%s %s: %q is refused: %v", m.Descriptor().Name(), path, s, err)
					}
					return
				}
				refused, ok := err.(*autoscaling.Error)
				if !ok || refused.Reason != autoscaling.InvalidArgument || refused.Field != withinResource(m.Descriptor(), path) {
					t.Errorf("%s %s: %.20q is refused with %+v", m.Descriptor().Name(), path, s, err)
				}
				// Also what is only passed on can be shown.
				if _, err := Marshal(m.Interface()); err != nil {
					t.Errorf("%s %s: %v", m.Descriptor().Name(), path, err)
				}
				if _, err := protojson.Marshal(Repaired(m.Interface())); err != nil && !strings.HasPrefix(path, "update_mask") { // never shown
					t.Errorf("%s %s: %v", m.Descriptor().Name(), path, err)
				}
			})
		}
	}
	for name := range multiline {
		if !seen[name] {
			t.Errorf("there is no request with the field %s", name)
		}
	}
	if len(seen) < 100 {
		t.Errorf("only %d fields were found", len(seen))
	}
}

func TestTheErrorOfATextNamesItsField(t *testing.T) {
	m := &pb.CreateConfigurationRequest{Configuration: &pb.Configuration{
		Env: map[string]string{"OK": "fine", "A": "a\x00", "B": "bb\x00", "C": "ccc\x00", "D\x04": ""},
	}}
	const want = `env[A]: byte 2 is NUL, which is not allowed`
	for range 20 { // maps are visited in random order
		if err := checkTexts(m); err == nil || err.Error() != want {
			t.Fatalf("%v, want %s", err, want)
		}
	}
}

func TestALineBreakAtTheEndIsExplained(t *testing.T) {
	err := checkTexts(&pb.CreateConfigurationRequest{Configuration: &pb.Configuration{Image: "shop:2\n"}})
	if err == nil || !strings.Contains(err.Error(), "image: must not end with a line break") {
		t.Error(err)
	}
}

func TestTextsForMachinesMayHaveControlCharacters(t *testing.T) {
	for _, c := range []*pb.Configuration{
		{Env: map[string]string{"A": "\x1b[31m"}}, {UserData: "\x1b"}, {Args: []string{"\a"}}, {Labels: map[string]string{"a": "b\nc"}},
	} {
		m := &pb.CreateConfigurationRequest{Configuration: c}
		if err := checkTexts(m); err != nil {
			t.Errorf("%v: %v", c, err)
		}
	}
	host := &pb.UpdateHostRequest{Host: &pb.Host{Labels: map[string]string{"a": "b\nc"}}}
	if checkTexts(host) == nil {
		t.Error("the label of a host, which is stored as a line, may have a line break")
	}
}
