package manifest

import (
	"reflect"
	"slices"
	"strings"

	"github.com/rogpeppe/go-internal/diff"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/asctl/as/cmd/asctl/output"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// Changes returns the paths of the fields whose values differ between the document and the server's resource. The
// document's namespace must be set.
func (d *Document) Changes(current proto.Message) []string {
	want, have := d.canonical(d.Spec).ProtoReflect(), d.canonical(withoutOverride(current)).ProtoReflect()
	var changed []string
	for _, path := range d.applied() {
		wantHolder, field := locate(want, path)
		haveHolder, _ := locate(have, path)
		if !same(wantHolder, haveHolder, field) && !d.hasDefaultsAt(current, path) {
			changed = append(changed, path)
		}
	}
	if r, ok := current.(*pb.Rule); ok && r.GetStep() == nil && d.nodes["step"] != nil && d.nodes["step.adjustment_type"] == nil {
		changed = append(changed, "step.adjustment_type") // a rule that changes its kind has no type to keep
	}
	return changed
}

// withoutOverride returns a group with the desired capacity that it would have without its override. Any other resource is
// returned as it is.
func withoutOverride(m proto.Message) proto.Message {
	g, _ := m.(*pb.Group)
	if g.GetOverride() == nil {
		return m
	}
	g = proto.CloneOf(g)
	g.DesiredCapacity = g.Override.ReturnCapacity
	return g
}

// hasDefaultsAt reports whether the document has an empty list or message at the path, and a group has what the server
// fills in for that.
func (d *Document) hasDefaultsAt(current proto.Message, path string) bool {
	holder, field := locate(d.Spec.ProtoReflect(), path)
	isEmpty := false
	switch {
	case field.IsList():
		isEmpty = !holder.Has(field)
	case field.Message() != nil && !field.IsMap():
		isEmpty = holder.Has(field) && proto.Size(holder.Get(field).Message().Interface()) == 0
	}
	if _, isGroup := current.(*pb.Group); !isGroup || !isEmpty {
		return false
	}
	changed := proto.Clone(current)
	copyField(changed, d.Spec, path)
	return reflect.DeepEqual(d.meaning(changed), d.meaning(current))
}

func same(a, b protoreflect.Message, field protoreflect.FieldDescriptor) bool {
	if field.HasPresence() && a.Has(field) != b.Has(field) {
		return false
	}
	return a.Get(field).Equal(b.Get(field))
}

// applied returns the paths that apply changes in an existing resource. It leaves out the fields that only create can
// set and, without the annotation, desired capacity.
func (d *Document) applied() []string {
	return slices.DeleteFunc(slices.Clone(d.Paths), func(path string) bool {
		switch path {
		case "paused", "hooks", "webhook.secret":
			return true
		case "desired_capacity":
			return !d.ApplyDesired
		}
		return false
	})
}

// Diff returns a unified diff from the server's resource, or nil if it does not exist, to the document. It compares the
// fields that the document sets, and shows no secrets. It returns "" if there is no difference.
func (d *Document) Diff(current proto.Message) (string, error) {
	paths := d.Paths
	var have []byte
	if current != nil {
		paths = d.applied()
		if len(d.Changes(current)) == 0 {
			return "", nil
		}
		var err error
		if have, err = render(d.canonical(withoutOverride(current)), paths); err != nil {
			return "", err
		}
	}
	want, err := render(withoutSecret(d.canonical(d.Spec)), paths)
	if err != nil {
		return "", err
	}
	text := string(diff.Diff("server "+d.String(), have, d.Position("")+" "+d.String(), want))
	_, text, _ = strings.Cut(text, "\n") // the first line repeats the names
	return text, nil
}

// withoutSecret replaces the secret, since diffs end up in the logs of builds.
func withoutSecret(m proto.Message) proto.Message {
	t, _ := m.(*pb.NotificationTarget)
	webhook := t.GetWebhook()
	if webhook == nil {
		return m
	}
	if webhook.Secret != "" {
		webhook.Secret = "(not shown)"
	}
	webhook.SigningSecret = hideSecrets(webhook.SigningSecret) // the value may stand in the place of the id
	return m
}

// render returns the fields as YAML.
func render(m proto.Message, paths []string) ([]byte, error) {
	from := m.ProtoReflect()
	some := from.New()
	for _, path := range paths {
		holder, field := locate(from, path)
		if !holder.Has(field) && field.HasPresence() {
			continue
		}
		target := some
		segments := strings.Split(path, ".")
		for _, segment := range segments[:len(segments)-1] {
			target = target.Mutable(target.Descriptor().Fields().ByName(protoreflect.Name(segment))).Message()
		}
		if holder.Has(field) {
			target.Set(field, holder.Get(field))
		}
	}
	text, err := output.MarshalYAML(some.Interface())
	if strings.TrimSpace(string(text)) == "{}" {
		return nil, err
	}
	return text, err
}

// locate returns the last field of a path and the message that contains it. Unset messages on the way are empty.
func locate(m protoreflect.Message, path string) (protoreflect.Message, protoreflect.FieldDescriptor) {
	segments := strings.Split(path, ".")
	for _, segment := range segments[:len(segments)-1] {
		field := m.Descriptor().Fields().ByName(protoreflect.Name(segment))
		if field == nil {
			return nil, nil
		}
		m = m.Get(field).Message()
	}
	return m, m.Descriptor().Fields().ByName(protoreflect.Name(segments[len(segments)-1]))
}
