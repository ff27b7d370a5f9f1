package v1

import (
	"context"
	"iter"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/emptypb"
	"google.golang.org/protobuf/types/known/fieldmaskpb"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/rpc"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// childKind describes a kind of resource that groups have: R is its record, M its
// message.
type childKind[R any, M childMessage] struct {
	find func(fsm.Reader, control.ChildName) (*autoscaling.Group, *R, error)
	all  func(fsm.Reader, autoscaling.UID) iter.Seq[*R] // those of a group, by id
	id   func(*R) string

	// message shows a record of the group; spec only the fields that callers write.
	message func(fsm.Reader, *autoscaling.Group, *R) M
	spec    func(*R) M
	// fields spares a filtered list most messages. It may be nil.
	fields rpc.Fields[childRow[R], M]
	// initial is a new record before read.
	initial R
	// read writes the fields that callers write into a record of the group. A field that
	// is not set gets its default.
	read func(M, control.GroupName, *R) error
	// metric returns the metric of a record, if it has one. It is nil for kinds without metrics.
	metric func(*R) *autoscaling.Metric

	create func(*fsm.Tx, control.CreateChildRequest[R]) (*R, error)
	update func(*fsm.Tx, control.UpdateChildRequest[R]) (*R, error)
	remove func(*fsm.Tx, control.ChildRequest) error
}

// childMessage is the message of any kind of child.
type childMessage interface {
	proto.Message
	GetName() string
	GetEtag() string
	GetLabels() map[string]string
	GetExternalNames() map[string]string
}

// The requests of the standard methods.
type (
	createRequest interface {
		rpc.Mutation
		GetParent() string
	}
	getRequest interface {
		GetName() string
		GetConsistency() pb.Consistency
	}
	listRequest interface {
		rpc.ListRequest
		GetParent() string
		GetConsistency() pb.Consistency
	}
	updateRequest interface {
		rpc.Mutation
		GetUpdateMask() *fieldmaskpb.FieldMask
	}
	deleteRequest interface {
		rpc.Mutation
		GetName() string
	}
)

// children handles the standard methods of one kind.
type children[R any, M childMessage] struct {
	*api
	kind childKind[R, M]
}

func newChildren[R any, M childMessage](a *api, kind childKind[R, M]) children[R, M] {
	return children[R, M]{a, kind}
}

func (c children[R, M]) createChild(ctx context.Context, req createRequest, id string, given M) (M, error) {
	parent, record := groupName(req.GetParent()), c.kind.initial
	if err := c.write(ctx, given, parent, &record); err != nil {
		var none M
		return none, err
	}
	return change(ctx, c.api, req, c.kind.create, control.CreateChildRequest[R]{
		Parent: parent, NewMeta: newMeta(id, given), Record: record,
	}, c.answer(parent))
}

// write puts the caller's fields into a record, and refuses a change of its metric that the caller may not make.
func (c children[R, M]) write(ctx context.Context, given M, parent control.GroupName, record *R) error {
	was := *record
	if err := c.kind.read(given, parent, record); err != nil || c.kind.metric == nil {
		return err
	}
	return checkSeesInputs(ctx, c.kind.metric(record), c.kind.metric(&was))
}

func (c children[R, M]) getChild(ctx context.Context, req getRequest) (M, error) {
	v, err := c.server.View(ctx, req.GetConsistency())
	if err != nil {
		var none M
		return none, err
	}
	return c.readChild(v.Reader, req.GetName())
}

func (c children[R, M]) readChild(r fsm.Reader, name string) (M, error) {
	g, record, err := c.kind.find(r, childName(name))
	if err != nil {
		var none M
		return none, err
	}
	return c.kind.message(r, g, record), nil
}

func (c children[R, M]) listChildren(ctx context.Context, req listRequest) (rpc.Page[M], error) {
	v, err := c.server.View(ctx, req.GetConsistency())
	if err != nil {
		return rpc.Page[M]{}, err
	}
	groups, err := listedGroups(ctx, v.Reader, req.GetParent())
	if err != nil {
		return rpc.Page[M]{}, err
	}
	var rows []childRow[R]
	for _, g := range groups {
		prefix := ""
		if groupName(req.GetParent()).ID == allGroups {
			prefix = nameKey(&g.Meta).Text + "\x00"
		}
		for record := range c.kind.all(v.Reader, g.UID) {
			rows = append(rows, childRow[R]{g, prefix, record})
		}
	}
	return rpc.List(req, rpc.Lister[childRow[R], M]{
		Records: fsm.ListOf(rows),
		Key:     func(row childRow[R]) rpc.Key { return rpc.Key{Text: row.prefix + c.kind.id(row.record)} },
		Message: func(row childRow[R]) M { return c.kind.message(v.Reader, row.group, row.record) },
		Fields:  c.kind.fields,
	})
}

// childRow is a record in a list.
type childRow[R any] struct {
	group  *autoscaling.Group
	prefix string // of its key, which sorts by group
	record *R
}

func (c children[R, M]) updateChild(ctx context.Context, req updateRequest, given M) (M, error) {
	mask, err := rpc.ParseMask(req.GetUpdateMask(), given)
	if err != nil {
		var none M
		return none, err
	}
	name := childName(given.GetName())
	parent := groupOf(name)
	update := func(tx *fsm.Tx, asked control.UpdateChildRequest[R]) (*R, error) {
		_, was, err := c.kind.find(tx.Reader, name)
		if err != nil {
			return nil, err
		}
		changed := c.kind.spec(was)
		mask.Apply(changed, given)
		asked.Record = *was
		if err := c.write(ctx, changed, parent, &asked.Record); err != nil {
			return nil, err
		}
		return c.kind.update(tx, asked)
	}
	return change(ctx, c.api, req, update, control.UpdateChildRequest[R]{
		Name: name, Etag: given.GetEtag(),
	}, c.answer(parent))
}

func (c children[R, M]) deleteChild(ctx context.Context, req deleteRequest) (*emptypb.Empty, error) {
	return remove(ctx, c.api, req, c.kind.remove, control.ChildRequest{Name: childName(req.GetName())})
}

// answer makes the response from the record that an operation on a child of a group returned.
func (c children[R, M]) answer(parent control.GroupName) answer[*R, M] {
	return answer[*R, M]{
		of: func(tx *fsm.Tx, record *R) (M, error) {
			g, err := control.FindGroup(tx.Reader, parent)
			if err != nil {
				var none M
				return none, err
			}
			return c.kind.message(tx.Reader, g, record), nil
		},
		again: func(tx *fsm.Tx, name string) (M, error) { return c.readChild(tx.Reader, name) },
	}
}
