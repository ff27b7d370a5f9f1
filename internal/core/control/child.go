package control

import (
	"iter"
	"reflect"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/fsm"
)

// MaxChildren is how many rules, alarm tasks and scheduled tasks a group may have,
// each.
const MaxChildren = 1_000

// childKind describes a kind of resource that belongs to groups. Its methods do what
// is common to all kinds; callers pass what is special as a check.
type childKind[T any] struct {
	plural  string                // for messages
	idField string                // of a request to create one
	most    int                   // per group
	quota   autoscaling.QuotaName // per group; "": none
	// localNames says that external names are unique in the group, not in the namespace.
	localNames bool

	created, updated, deleted autoscaling.EventType
	// message returns the message of the created and updated events; nil: they have none.
	message func(*T) note.Note

	identity func(*T) (*autoscaling.Meta, *autoscaling.UID) // the metadata, and the group's uid
	resource func(namespace, group, id string) string       // the full name

	get    func(fsm.Reader, autoscaling.UID, string) *T
	all    func(fsm.Reader, autoscaling.UID) iter.Seq[*T]
	put    func(*fsm.Tx, *T)
	remove func(*fsm.Tx, autoscaling.UID, string)
}

// CreateChildRequest asks for a new resource of a group. The metadata and the group in
// Record are ignored.
type CreateChildRequest[T any] struct {
	Parent GroupName
	NewMeta
	Record T
}

// UpdateChildRequest asks for a change of a resource of a group. Record is a copy of
// the present record with the changed fields.
type UpdateChildRequest[T any] struct {
	Name   ChildName
	Etag   string
	Record T
}

// ChildRequest asks to delete, enable or disable a resource of a group.
type ChildRequest struct {
	Name ChildName
	Etag string
}

// checkChild completes a new or changed resource of a group and refuses what is
// wrong. was is the resource before the change, nil if it is new.
type checkChild[T any] func(tx *fsm.Tx, g *autoscaling.Group, next, was *T) error

// find looks a resource up by id or uid, with its group.
func (k *childKind[T]) find(r fsm.Reader, name ChildName) (*autoscaling.Group, *T, error) {
	g, err := FindGroup(r, GroupName{name.Namespace, name.Group})
	if err != nil {
		return nil, nil, err
	}
	if found := k.get(r, g.UID, name.ID); found != nil {
		return g, found, nil
	}
	if autoscaling.IsUID(name.ID) {
		for c := range k.all(r, g.UID) {
			if k.meta(c).UID == autoscaling.UID(name.ID) {
				return g, c, nil
			}
		}
	}
	return nil, nil, notFound(k.resource(name.Namespace, name.Group, name.ID))
}

func (k *childKind[T]) meta(c *T) *autoscaling.Meta {
	m, _ := k.identity(c)
	return m
}

// create makes a resource of a group that is not being deleted.
func (k *childKind[T]) create(tx *fsm.Tx, req CreateChildRequest[T], check checkChild[T]) (*T, error) {
	g, err := changeableGroup(tx, req.Parent)
	if err != nil {
		return nil, err
	}
	scales := k.quota == autoscaling.QuotaRules || k.quota == autoscaling.QuotaTasks
	if scales && g.HostGroup != nil {
		return nil, checkNoHostGroup(g, k.plural, followsNeed)
	}
	return k.createIn(tx, g, req.NewMeta, req.Record, check)
}

// createIn makes a resource of the group. next has the fields that the caller chose.
func (k *childKind[T]) createIn(tx *fsm.Tx, g *autoscaling.Group, m NewMeta, next T, check checkChild[T]) (*T, error) {
	meta, group := k.identity(&next)
	*meta, *group = newMeta(tx, g.Namespace, m), g.UID
	if err := autoscaling.ValidateMeta(k.idField, meta); err != nil {
		return nil, err
	}
	if k.get(tx.Reader, g.UID, meta.ID) != nil {
		return nil, alreadyExists(k.resource(g.Namespace, g.ID, meta.ID))
	}
	if err := k.check(tx, g, &next, nil, check); err != nil {
		return nil, err
	}
	if err := checkLimit(k.plural+" in group "+g.ID, k.all(tx.Reader, g.UID), k.most); err != nil {
		return nil, err
	}
	if err := checkQuotaOfGroup(tx.Reader, g, k.quota); err != nil {
		return nil, err
	}
	meta.UID = tx.NewUID()
	k.put(tx, &next)
	tx.Emit(k.event(g, k.created, &next))
	return &next, nil
}

// update changes a resource. A change of nothing writes nothing.
func (k *childKind[T]) update(o Operations, tx *fsm.Tx, req UpdateChildRequest[T], check checkChild[T]) (*T, error) {
	g, was, err := k.findChangeable(tx, req.Name, req.Etag)
	if err != nil {
		return nil, err
	}
	next := req.Record
	meta, group := k.identity(&next)
	*meta, *group = fixedMeta(*k.meta(was), *meta), g.UID
	if err := autoscaling.ValidateMeta(k.idField, meta); err != nil {
		return nil, err
	}
	if err := k.check(tx, g, &next, was, check); err != nil {
		return nil, err
	}
	if reflect.DeepEqual(next, *was) {
		return was, nil
	}
	touchMeta(tx, meta)
	k.put(tx, &next)
	tx.Emit(o.withFields(byCaller(tx, k.event(g, k.updated, &next)), was, &next))
	return &next, nil
}

// delete deletes a resource unless refuse returns an error.
func (k *childKind[T]) delete(tx *fsm.Tx, req ChildRequest, refuse func(*autoscaling.Group, *T) error) error {
	g, c, err := k.findChangeable(tx, req.Name, req.Etag)
	if err != nil {
		return err
	}
	if refuse != nil {
		if err := refuse(g, c); err != nil {
			return err
		}
	}
	id := k.meta(c).ID
	k.remove(tx, g.UID, id)
	tx.Emit(assess.GroupEvent(g, k.deleted, id, ""))
	return nil
}

// findChangeable finds a resource of a group that is not being deleted, and refuses
// another revision than the caller has seen.
func (k *childKind[T]) findChangeable(tx *fsm.Tx, name ChildName, etag string) (*autoscaling.Group, *T, error) {
	g, c, err := k.find(tx.Reader, name)
	if err != nil {
		return nil, nil, err
	}
	if err := checkChangeable(g); err != nil {
		return nil, nil, err
	}
	return g, c, checkEtag(k.resource(g.Namespace, g.ID, k.meta(c).ID), etag, k.meta(c))
}

func (k *childKind[T]) check(tx *fsm.Tx, g *autoscaling.Group, next, was *T, check checkChild[T]) error {
	if err := check(tx, g, next, was); err != nil {
		return err
	}
	if k.localNames {
		return checkExternalNames(k.meta(next), metas(k.meta, k.all(tx.Reader, g.UID)))
	}
	children := func(group autoscaling.UID) iter.Seq[*T] { return k.all(tx.Reader, group) }
	return checkExternalNames(k.meta(next), inGroups(tx.Groups(g.Namespace), k.meta, children))
}

func (k *childKind[T]) event(g *autoscaling.Group, event autoscaling.EventType, c *T) autoscaling.Event {
	message := note.Note("")
	if k.message != nil {
		message = k.message(c)
	}
	return assess.GroupEvent(g, event, k.meta(c).ID, message)
}
