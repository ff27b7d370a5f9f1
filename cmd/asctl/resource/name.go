package resource

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/asctl/as/cmd/asctl/output"
	"github.com/asctl/as/internal/autoscaling"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

var idPattern = regexp.MustCompile(`^[a-z0-9-]{1,63}$`)

// CheckID returns an error unless the text can be an id or a uid.
func CheckID(id string) error {
	if idPattern.MatchString(id) {
		return nil
	}
	err := fmt.Errorf("%q is not a valid id: use lower-case letters, digits and hyphens, at most 63", id)
	if converted := strings.ReplaceAll(id, "_", "-"); idPattern.MatchString(converted) { // as a Compose name is
		return fmt.Errorf("%w; did you mean %q?", err, converted)
	}
	return err
}

// FullName returns the name that the API takes: namespaces/default/groups/web/rules/add-two. It accepts an id, PARENT/ID
// for a kind with a parent, or a full name. A uid can take the place of an id.
func (k *Kind) FullName(namespace, typed string) (string, error) {
	switch {
	case k.OfProvider:
		return hostName(typed)
	case k == PushedImages && imageName(typed) != "":
		return imageName(typed), nil
	case k == Certificates: // its id may be a host name
		return k.Collection + "/" + strings.TrimPrefix(typed, k.Collection+"/"), nil
	case k.OfCluster:
		id := strings.TrimPrefix(typed, k.Collection+"/")
		return k.Collection + "/" + id, CheckID(id)
	}
	parts := strings.Split(typed, "/")
	if parts[0] == "namespaces" {
		pattern := strings.Split(k.fullNameForm(), "/")
		if len(parts) != len(pattern) || parts[len(parts)-2] != k.Collection {
			return "", fmt.Errorf("%q is not the name of %s: expected %s", typed, k.Singular(), k.fullNameForm())
		}
		return typed, nil
	}
	if len(parts) != strings.Count(k.NameForm(), "/")+1 {
		return "", fmt.Errorf("%q does not name %s: expected %s", typed, k.Singular(), k.NameForm())
	}
	for _, id := range parts {
		if err := CheckID(id); err != nil {
			return "", err
		}
	}
	name := NamespaceName(namespace)
	if k.Parent != nil {
		name += "/" + k.Parent.Collection + "/" + parts[0]
	}
	return name + "/" + k.Collection + "/" + parts[len(parts)-1], nil
}

func (k *Kind) fullNameForm() string {
	form := NamespaceName("NAMESPACE")
	if k.Parent != nil {
		form += "/" + k.Parent.Collection + "/" + k.Parent.Placeholder()
	}
	return form + "/" + k.Collection + "/" + k.Placeholder()
}

// NamespaceName returns the full name of a namespace.
func NamespaceName(id string) string { return "namespaces/" + id }

// AllNamespaces is the id that stands for all namespaces in lists.
const AllNamespaces = "-"

// NamespaceColumn is the first column of a list of all namespaces.
var NamespaceColumn = output.Column{
	Title: "NAMESPACE", Value: func(m proto.Message, _ time.Time) string { return NamespaceIn(NameOf(m)) },
}

// SplitName splits a full name into its parent and the id.
func SplitName(name string) (parent, id string) {
	segments := strings.Split(name, "/")
	return strings.Join(segments[:len(segments)-2], "/"), segments[len(segments)-1]
}

// ShortName returns a full name as it is typed on the command line: web/add-two.
func ShortName(name string) string {
	if host, ok := strings.CutPrefix(name, "hosts/"); ok {
		return host
	}
	segments := strings.Split(name, "/")
	if len(segments) == 2 {
		return segments[1]
	}
	var ids []string
	for i := 3; i < len(segments); i += 2 {
		ids = append(ids, segments[i])
	}
	if len(ids) == 0 {
		return name
	}
	return strings.Join(ids, "/")
}

// CommandOn returns the command line that runs a command on the resource with a full name: asctl group pause web.
func CommandOn(name, command string, more ...string) string {
	line := strings.Join(append([]string{"asctl", command, ShortName(name)}, more...), " ")
	if namespace := NamespaceIn(name); namespace != "" && namespace != autoscaling.DefaultNamespace {
		line += " -n " + namespace
	}
	return line
}

// NamespaceIn returns the id of the namespace in a full name, or "".
func NamespaceIn(name string) string { return idAfter(name, "namespaces", 0) }

// GroupIn returns the id of the group in a full name, or "".
func GroupIn(name string) string { return idAfter(name, "groups", 2) }

func idAfter(name, collection string, at int) string {
	segments := strings.Split(name, "/")
	if len(segments) > at+1 && segments[at] == collection {
		return segments[at+1]
	}
	return ""
}

// CheckDistinct returns an error if a text occurs twice.
func CheckDistinct(all []string) error {
	for i, one := range all {
		if slices.Contains(all[:i], one) {
			return fmt.Errorf("%s is named twice", one)
		}
	}
	return nil
}

// NameOf returns the field "name" that every resource has.
func NameOf(m proto.Message) string { return m.ProtoReflect().Get(fieldNamed(m, "name")).String() }

// Etag returns the field "etag" that every resource has.
func Etag(m proto.Message) string { return m.ProtoReflect().Get(fieldNamed(m, "etag")).String() }

// Key returns what tells the resource apart in a list: its name, or the id of a message that has no name.
func Key(m proto.Message) string {
	if id := IDWithoutName(m); id != "" {
		return id
	}
	return NameOf(m)
}

// IDWithoutName returns the id of a message that has no name, or "" if it has one.
func IDWithoutName(m proto.Message) string {
	switch m := m.(type) {
	case *pb.LifecycleAction:
		return m.Token
	case *pb.Backup:
		return m.Id
	case *pb.Delivery:
		return m.Id
	case *pb.ClusterStatus_Node:
		return m.Id
	case *pb.Offering:
		return m.Provider + "/" + m.Host
	case *pb.Volume:
		return m.Provider + "/" + m.Host + "/" + m.Id
	case *pb.ReleasedMachine:
		return m.MachineId
	}
	return ""
}

// SetText sets a string field, unless the value is empty.
func SetText(m proto.Message, field protoreflect.Name, value string) {
	if value != "" {
		m.ProtoReflect().Set(fieldNamed(m, field), protoreflect.ValueOfString(value))
	}
}

func fieldNamed(m proto.Message, name protoreflect.Name) protoreflect.FieldDescriptor {
	return m.ProtoReflect().Descriptor().Fields().ByName(name)
}

func upperFirst(s string) string { return strings.ToUpper(s[:1]) + s[1:] }
