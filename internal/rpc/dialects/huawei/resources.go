package huawei

import (
	"cmp"
	"context"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/rpc/dialects"
)

// yesNo reads switches. The client of Open Telekom Cloud writes some as bools.
var yesNo = dialects.Enum[bool]{"yes": true, "no": false, "true": true, "false": false}

// paging selects a page of a list.
type paging struct{ StartNumber, Limit int32 }

// pageInfo says which part of a list a response has.
type pageInfo struct{ TotalNumber, StartNumber, Limit int32 }

func (p paging) info() (pageInfo, error) {
	const defaultLimit, maxLimit = 20, 100
	switch {
	case p.StartNumber < 0:
		return pageInfo{}, dialects.Refuse("start_number", "must not be negative")
	case p.Limit < 0 || p.Limit > maxLimit:
		return pageInfo{}, dialects.Refuse("limit", "must be 0 to %d", maxLimit)
	}
	return pageInfo{StartNumber: p.StartNumber, Limit: cmp.Or(p.Limit, defaultLimit)}, nil
}

// readPage returns a page of a native list.
func readPage[M proto.Message](ctx context.Context, c *call, p paging, q dialects.Query[M]) ([]M, pageInfo, error) {
	info, err := p.info()
	if err != nil {
		return nil, info, err
	}
	q.Skip, q.Size, q.Count = info.StartNumber, info.Limit, true
	page, err := dialects.List(ctx, c, q)
	info.TotalNumber = page.Total
	return page.Rows, info, err
}

// rename gives a resource the name, if one was sent.
func rename(c *call, r dialects.Resource, name string) {
	if name != "" && name != c.NameOf(r) {
		c.SetName(r, name)
	}
}

// namesOf returns the cloud's names of the resources that rows refer to, by full name. It leaves out those that are gone
// or that the caller may not read.
func namesOf[R dialects.Resource, Row any](ctx context.Context, c *call, rows []Row, ref func(Row) string) (map[string]string, error) {
	names := map[string]string{"": ""}
	for _, full := range dialects.Map(rows, ref) {
		if _, known := names[full]; known {
			continue
		}
		r, err := dialects.Get[R](ctx, c, full)
		if err := dialects.Unless(err, autoscaling.NotFound, autoscaling.PermissionDenied); err != nil {
			return nil, err
		}
		names[full] = c.NameOf(r)
	}
	return names, nil
}

// groupID returns the id of the group in the full name of a group or of its child.
func groupID(name string) string { return dialects.LastID(dialects.GroupOf(name)) }

// childID returns the id GROUP.CHILD of a rule or task.
func childID(name string) string { return groupID(name) + "." + dialects.LastID(name) }

// childName is the reverse of childID.
func childName[M proto.Message](c *call, id string) string {
	group, child, _ := strings.Cut(id, ".")
	return dialects.FullName[M](c.Group(group), child)
}

// notFound returns the error for a native resource that the cloud's API cannot express.
func notFound(name, kind string) error {
	return &dialects.Error{Reason: autoscaling.NotFound, Resource: name, Message: name + " is not " + kind}
}

// forEach carries out a batch. An item that fails does not stop the others, so repeating a batch finishes
// it. The error is that of the first such item.
func forEach(member string, ids []string, do func(id string) error) (first error) {
	const maxItems = 50
	if len(ids) == 0 || len(ids) > maxItems {
		return dialects.Refuse(member, "must have 1 to %d ids", maxItems)
	}
	for _, id := range ids {
		if err := do(id); first == nil {
			first = err
		}
	}
	return first
}
