package aws

import (
	"cmp"
	"context"
	"slices"
	"strconv"

	"google.golang.org/protobuf/proto"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/rpc/dialects"
)

// defaultRecords is the size of most pages of Auto Scaling and CloudWatch.
const defaultRecords = 50

// groupMaxRecords bounds a page, and the names or ids that a request for one may have.
const groupMaxRecords = 100

// groupPaging are the members that select a page of groups or of what they have.
type groupPaging struct {
	MaxRecords *int32
	NextToken  string
}

func (p groupPaging) size(otherwise int32) (int32, error) {
	dialects.Set(&otherwise, p.MaxRecords)
	if otherwise < 1 || otherwise > groupMaxRecords {
		return 0, dialects.Refuse("MaxRecords", "must be between 1 and %d", groupMaxRecords)
	}
	return otherwise, nil
}

// groupPage is offsetPage for MaxRecords.
func groupPage[T any](rows []T, p groupPaging, defaultSize int32) (page []T, next string, err error) {
	size, err := p.size(defaultSize)
	if err != nil {
		return nil, "", err
	}
	return offsetPage(rows, size, p.NextToken)
}

// offsetPage returns a page of rows that are no native list. Its tokens are offsets.
func offsetPage[T any](rows []T, size int32, token string) (page []T, next string, err error) {
	offset, err := strconv.ParseUint(cmp.Or(token, "0"), 10, 30)
	if err != nil {
		return nil, "", dialects.Errorf(dialects.WrongPageToken, "NextToken must be one that this operation has returned")
	}
	if size < 0 {
		return nil, "", dialects.Refuse("the size of a page", "must not be negative")
	}
	page = dialects.Slice(rows, int32(offset), size)
	if end := int(offset) + len(page); end < len(rows) {
		next = strconv.Itoa(end)
	}
	return page, next, nil
}

// listOrFind returns a page of a native list or, if the request has names, of the rows that find returns for them. A nil
// row is left out.
func listOrFind[M proto.Message, N comparable](
	ctx context.Context, c *call, q dialects.Query[M], names []N, find func(N) (M, error),
) (page dialects.Page[M], err error) {
	if len(names) == 0 {
		return dialects.List(ctx, c, q)
	}
	var rows []M
	for _, name := range groupUnique(names) {
		row, err := find(name)
		if err != nil {
			return page, err
		}
		if row.ProtoReflect().IsValid() && (q.Keep == nil || q.Keep(row)) {
			rows = append(rows, row)
		}
	}
	page.Rows, page.Next, err = offsetPage(rows, q.Size, q.Token)
	return page, err
}

// listKnown is listOrFind as Auto Scaling has it: it bounds the names, and leaves out the unknown ones.
func listKnown[M proto.Message](
	ctx context.Context, c *call, q dialects.Query[M], member string, names []string, find func(context.Context, *call, string) (M, error),
) (dialects.Page[M], error) {
	if len(names) > groupMaxRecords {
		return dialects.Page[M]{}, dialects.Refuse(member, "must have at most %d values", groupMaxRecords)
	}
	return listOrFind(ctx, c, q, names, func(name string) (M, error) {
		row, err := find(ctx, c, name)
		return row, dialects.Unless(err, autoscaling.NotFound)
	})
}

// selects reports whether a list of a request has the value. The empty list selects all.
func selects(list []string, value string) bool {
	return len(list) == 0 || slices.Contains(list, value)
}
