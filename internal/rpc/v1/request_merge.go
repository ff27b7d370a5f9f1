package v1

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/asctl/as/internal/autoscaling"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// requestCursor has, by node, the sequence number of the last request that a caller has seen. A time would not do,
// since the nodes' clocks differ.
type requestCursor map[string]uint64

func parseRequestCursor(text string) (requestCursor, error) {
	cursor := requestCursor{}
	for part := range strings.FieldsFuncSeq(text, func(r rune) bool { return r == ',' }) {
		number, node, _ := strings.Cut(part, "@")
		sequence, err := strconv.ParseUint(number, 10, 64)
		if err != nil || node == "" {
			return nil, autoscaling.FieldErrorf("cursor", "must be next_cursor of an earlier response")
		}
		cursor[node] = sequence
	}
	return cursor, nil
}

func (c requestCursor) String() string {
	var parts []string
	for _, node := range slices.Sorted(maps.Keys(c)) {
		parts = append(parts, fmt.Sprintf("%d@%s", c[node], node))
	}
	return strings.Join(parts, ",")
}

// mergeRequests returns the newest requests of the nodes' responses, and advances the cursor. A missing node keeps its
// position, so the caller gets its requests once it responds again.
func mergeRequests(responses []*pb.QueryRequestsResponse, cursor requestCursor, limit int) *pb.QueryRequestsResponse {
	merged := &pb.QueryRequestsResponse{}
	for _, r := range responses {
		merged.Requests = append(merged.Requests, r.GetRequests()...)
		merged.MissingNodes = append(merged.MissingNodes, r.GetMissingNodes()...)
		merged.OmittedCount += r.GetOmittedCount()
		merged.AllSinceTime = laterTimestamp(merged.GetAllSinceTime(), r.GetAllSinceTime())
		merged.FailedOrSlowSinceTime = laterTimestamp(merged.GetFailedOrSlowSinceTime(), r.GetFailedOrSlowSinceTime())
		position, _ := parseRequestCursor(r.GetNextCursor()) // a node has written it
		maps.Copy(cursor, position)
	}
	slices.SortStableFunc(merged.Requests, func(a, b *pb.RecentRequest) int {
		return a.GetTime().AsTime().Compare(b.GetTime().AsTime())
	})
	excess := max(len(merged.Requests)-limit, 0)
	merged.Requests = merged.Requests[excess:]
	merged.OmittedCount += int32(excess)
	merged.NextCursor = cursor.String()
	return merged
}

// laterTimestamp takes nil as the earliest time.
func laterTimestamp(a, b *timestamppb.Timestamp) *timestamppb.Timestamp {
	if b.AsTime().After(a.AsTime()) {
		return b
	}
	return a
}
