package ess

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/rpc/dialects"
)

// createAs creates a resource of a kind, and returns its id.
func createAs[R dialects.Resource](ctx context.Context, c *call, k kind, parent, name string, r R) (id string, err error) {
	r, err = dialects.CreateRenamable(ctx, c, parent, name, strings.TrimSuffix(k.prefix, "-"), r)
	return idOf(r.GetName()), k.duplicate(err)
}

// modify changes a resource, and renames it unless the name is empty.
func modify[R dialects.Resource](ctx context.Context, c *call, k kind, id, name string, change func(R) error) (none, error) {
	_, err := dialects.Update(ctx, c, k.name(c, id), func(r R) error {
		if name != "" && name != c.NameOf(r) {
			c.SetName(r, name)
		}
		return change(r)
	})
	return none{}, k.duplicate(err)
}

func (k kind) duplicate(err error) error {
	return withCode(err, autoscaling.AlreadyExists, "Invalid"+k.word+"Name.Duplicate")
}

// Pages have the cloud's default size, and may be larger than it allows.
const (
	defaultPageSize = 10
	maxPageSize     = 100
	maxPageNumber   = dialects.MaxRows
)

type paging struct{ PageNumber, PageSize int32 }

type paged struct {
	paging
	TotalCount int32
}

type named interface {
	proto.Message
	GetName() string
}

// describe reads a page of the resources that have the ids, or else of the query's list. Rows by id must pass Keep, but
// not Filter. What does not exist is left out.
func describe[M named](ctx context.Context, c *call, k kind, p paging, ids []string, q dialects.Query[M]) ([]M, paged, error) {
	p = paging{cmp.Or(p.PageNumber, 1), cmp.Or(p.PageSize, defaultPageSize)}
	switch {
	case p.PageNumber < 1 || p.PageNumber > maxPageNumber:
		return nil, paged{}, dialects.Refuse("PageNumber", "must be from 1 to %d", maxPageNumber)
	case p.PageSize < 1 || p.PageSize > maxPageSize:
		return nil, paged{}, dialects.Refuse("PageSize", "must be from 1 to %d", maxPageSize)
	case len(ids) > maxPageSize:
		return nil, paged{}, dialects.Refuse(k.word+"Ids", "must have at most %d items", maxPageSize)
	}
	q.Skip, q.Size, q.Count = (p.PageNumber-1)*p.PageSize, p.PageSize, true
	if len(ids) == 0 {
		page, err := dialects.List(ctx, c, q)
		return page.Rows, paged{p, page.Total}, dialects.Unless(err, autoscaling.NotFound)
	}
	var rows []M
	for i, id := range ids {
		row, err := dialects.Get[M](ctx, c, k.name(c, id))
		if dialects.Unless(err, autoscaling.NotFound) != nil {
			return nil, paged{}, err
		}
		inParent := q.Parent == c.Group("-") || strings.HasPrefix(row.GetName(), q.Parent+"/")
		if err == nil && inParent && slices.Index(ids, id) == i && (q.Keep == nil || q.Keep(row)) {
			rows = append(rows, row)
		}
	}
	return dialects.Slice(rows, q.Skip, q.Size), paged{p, int32(len(rows))}, nil
}

// within returns the parent of a list: the group with the id, or all groups.
func within(c *call, group string) string {
	if group == "" {
		return c.Group("-")
	}
	return groups.name(c, group)
}
