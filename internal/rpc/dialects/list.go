package dialects

import (
	"cmp"
	"context"
	"strconv"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/asctl/as/internal/autoscaling"
)

const (
	maxPageSize = 1000 // of v1
	// MaxRows bounds the rows that a dialect reads for one list.
	MaxRows = 100_000
)

// Query selects rows of a native list.
type Query[M proto.Message] struct {
	Parent, Filter string
	// Method is the list, if it is not the one that is named after M.
	Method string
	// Size is the number of rows of the page; 0: all.
	Size int32
	// Token continues a list, and Skip leaves out its first rows.
	Token string
	Skip  int32
	// Keep selects rows where Filter cannot. Skip and Total count the rows that it keeps. With it, a page has a Total only
	// if Count is set, which reads the whole list and gives no Next.
	Keep  func(M) bool
	Count bool
}

// Page is a part of a list. Its rows share maps and slices with the state: clone one before you change it.
type Page[M proto.Message] struct {
	Rows  []M
	Next  string // empty on the last page
	Total int32
}

// List reads a page. It reads on until the page is full, since many clients read only the first one.
func List[M proto.Message](ctx context.Context, c *Call, q Query[M]) (Page[M], error) {
	if q.Size < 0 || q.Skip < 0 {
		return Page[M]{}, Refuse("the size and the position of a page", "must not be negative")
	}
	if q.Keep != nil && (q.Count || q.Skip > 0) {
		all, err := List(ctx, c, Query[M]{Parent: q.Parent, Filter: q.Filter, Method: q.Method, Keep: q.Keep})
		return Page[M]{Rows: Slice(all.Rows, q.Skip, q.Size), Total: int32(len(all.Rows))}, err
	}
	page, want := Page[M]{Next: q.Token}, int(cmp.Or(q.Size, MaxRows+1))
	size := min(want, maxPageSize)
	for read := 0; read <= MaxRows; q.Skip = 0 {
		reply, err := c.invoke(ctx, cmp.Or(q.Method, "List"+pluralOf[M]()), fields{
			"parent": q.Parent, "filter": q.Filter, "page_token": page.Next, "skip": q.Skip,
			"page_size": int32(size),
		})
		if err != nil {
			return Page[M]{}, err
		}
		field := reply.Descriptor().Fields()
		rows := reply.Get(field.ByNumber(1)).List()
		kept, used := page.Rows, 0
		for ; used < rows.Len() && len(kept) < want; used++ {
			if row := rows.Get(used).Message().Interface().(M); q.Keep == nil || q.Keep(row) {
				kept = append(kept, row)
			}
		}
		if used < rows.Len() { // again with fewer rows, for the token that follows the page's last one
			size, read = used, read+1
			continue
		}
		page.Rows, size = kept, min(want-len(kept), maxPageSize)
		if q.Keep != nil { // where it keeps few rows, asking only for the missing ones would take a call for each
			size = min(max(size, 2*used), maxPageSize)
		}
		read += max(rows.Len(), 1)
		page.Next, page.Total = reply.Get(field.ByName("next_page_token")).String(), int32(reply.Get(field.ByName("total_size")).Int())
		if page.Next == "" && read <= MaxRows || q.Size > 0 && len(page.Rows) >= int(q.Size) {
			return page, nil
		}
	}
	return Page[M]{}, Errorf(autoscaling.LimitExceeded, "the request needs more than %d %s; ask for fewer", MaxRows, SnakeCase(pluralOf[M]()))
}

// All returns all rows of a list that pass a filter.
func All[M proto.Message](ctx context.Context, c *Call, parent, filter string) ([]M, error) {
	page, err := List(ctx, c, Query[M]{Parent: parent, Filter: filter})
	return page.Rows, err
}

// Slice returns size rows after the first skip; size 0: all of them.
func Slice[T any](rows []T, skip, size int32) []T {
	rows = rows[min(int(max(skip, 0)), len(rows)):]
	if size > 0 && int(size) < len(rows) {
		return rows[:size]
	}
	return rows
}

// Quote returns a text as a literal of a filter.
func Quote(text string) string { return strconv.Quote(text) }

// And joins the filters that are not empty.
func And(filters ...string) string {
	var parts []string
	for _, f := range filters {
		if f != "" {
			parts = append(parts, "("+f+")")
		}
	}
	return strings.Join(parts, " AND ")
}
