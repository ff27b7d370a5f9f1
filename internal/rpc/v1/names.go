package v1

import (
	"strings"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/rpc"
)

// The functions here take names apart. The pipeline has checked their forms by the
// patterns of the .proto files. After a collection comes an id or a uid.

// segment returns the n-th part of a name, counted from 0.
func segment(name string, n int) string {
	for ; n > 0; n-- {
		i := strings.IndexByte(name, '/')
		if i < 0 {
			return ""
		}
		name = name[i+1:]
	}
	if i := strings.IndexByte(name, '/'); i >= 0 {
		return name[:i]
	}
	return name
}

// namespaceOf reads "namespaces/{namespace}…".
func namespaceOf(name string) string { return segment(name, 1) }

// configurationName reads "namespaces/{namespace}/configurations/{configuration}".
func configurationName(name string) control.ConfigurationName {
	return control.ConfigurationName{Namespace: segment(name, 1), ID: segment(name, 3)}
}

// groupName reads "namespaces/{namespace}/groups/{group}…".
func groupName(name string) control.GroupName {
	return control.GroupName{Namespace: segment(name, 1), ID: segment(name, 3)}
}

// childName reads "namespaces/{namespace}/groups/{group}/{collection}/{id}".
func childName(name string) control.ChildName {
	return control.ChildName{Namespace: segment(name, 1), Group: segment(name, 3), ID: segment(name, 5)}
}

// groupOf returns the name of the group that a child belongs to.
func groupOf(n control.ChildName) control.GroupName {
	return control.GroupName{Namespace: n.Namespace, ID: n.Group}
}

// listedNamespace returns the namespace of a parent, which must exist; "" for "-", which stands
// for all.
func listedNamespace(r fsm.Reader, parent string) (string, error) {
	id := namespaceOf(parent)
	if id == "-" {
		return "", nil
	}
	n, err := control.FindNamespace(r, id)
	if err != nil {
		return "", err
	}
	return n.ID, nil
}

// nameKey sorts by namespace, then by id.
func nameKey(m *autoscaling.Meta) rpc.Key { return rpc.Key{Text: m.Namespace + "\x00" + m.ID} }
