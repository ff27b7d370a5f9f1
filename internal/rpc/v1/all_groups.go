package v1

import (
	"context"
	"encoding/binary"
	"encoding/hex"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/rpc"
)

// allGroups is the group in a name that stands for all groups that the caller may view.
const allGroups = "-"

// listedGroups returns the group that a list's parent names, or all that it stands for, by namespace and id.
func listedGroups(ctx context.Context, r fsm.Reader, parent string) ([]*autoscaling.Group, error) {
	if name := groupName(parent); name.ID != allGroups {
		g, err := control.FindGroup(r, name)
		return []*autoscaling.Group{g}, err
	}
	namespace, err := listedNamespace(r, parent)
	if err != nil {
		return nil, err
	}
	groups := slices.Collect(r.Groups(namespace))
	if visible := rpc.Visible(ctx, func(g *autoscaling.Group) string { return autoscaling.GroupResource(g.Namespace, g.ID) }); visible != nil {
		groups = slices.DeleteFunc(groups, func(g *autoscaling.Group) bool { return !visible(g) })
	}
	return groups, nil
}

// instanceList lists the instances of groups one group after the other, so that no page has to read or sort them all.
func instanceList(r fsm.Reader, groups []*autoscaling.Group, final bool) fsm.List[*autoscaling.Instance] {
	of := r.InstanceList
	if final {
		of = r.AllInstanceList
	}
	if len(groups) == 1 {
		return of(groups[0].UID)
	}
	return fsm.Concat(convertAll(groups, func(g *autoscaling.Group) fsm.List[*autoscaling.Instance] { return of(g.UID) }))
}

// groupedInstanceKey sorts by the instance's group g, then as instanceKey does.
func groupedInstanceKey(g *autoscaling.Group, i *autoscaling.Instance) rpc.Key {
	var created [8]byte
	binary.BigEndian.PutUint64(created[:], uint64(i.CreateTime))
	return rpc.Key{Text: g.Namespace + "\x00" + g.ID + "\x00" + hex.EncodeToString(created[:]) + string(i.ID)}
}

// activityList lists the activities of the groups that a parent stands for, or of the deleted group that it names.
func activityList(ctx context.Context, r fsm.Reader, parent string) (none fsm.List[*autoscaling.Activity], _ error) {
	if name := groupName(parent); name.ID != allGroups {
		g, err := findGroupOrDeleted(r, name)
		if err != nil {
			return none, err
		}
		return r.ActivityList(g.UID), nil
	}
	groups, err := listedGroups(ctx, r, parent)
	if err != nil {
		return none, err
	}
	return r.ActivityListOf(groups), nil
}

// locateInstance replaces allGroups in the name of an instance by its group. It leaves the name, which then finds nothing,
// if the caller may not view that group.
func locateInstance(ctx context.Context, r fsm.Reader, name control.ChildName) control.ChildName {
	if name.Group != allGroups {
		return name
	}
	id, isUID := autoscaling.InstanceOfUID(autoscaling.UID(name.ID))
	if !isUID {
		id = autoscaling.InstanceID(name.ID)
	}
	if i := r.FindInstance(id); i != nil && !id.IsJob() {
		g := r.Group(i.Group)
		if (g.Namespace == name.Namespace || name.Namespace == "-") && rpc.CallOf(ctx).Sees(autoscaling.GroupResource(g.Namespace, g.ID)) {
			name.Namespace, name.Group = g.Namespace, g.ID
		}
	}
	return name
}
