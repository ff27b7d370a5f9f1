package app

import (
	"context"
	"fmt"
	"strings"
	"time"

	"google.golang.org/grpc"

	"github.com/asctl/as/cmd/asctl/output"
	"github.com/asctl/as/cmd/asctl/resource"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

const (
	// blockersInterval is the time between two reads of what holds up a deletion.
	blockersInterval = time.Second
	// blockersShown is the number of instances that are listed at once.
	blockersShown = 5
)

// blockers reports what holds up the deletion of a group: its conditions and its remaining instances.
type blockers struct {
	app   *App
	group string
	read  time.Time
	// reported identifies what was reported last, without the times in it.
	reported string
}

// blockersOf returns nil if the activity does not delete a group.
func (a *App) blockersOf(activity *pb.Activity) *blockers {
	if activity.Kind != pb.Activity_DELETE_GROUP {
		return nil
	}
	group, _ := resource.SplitName(activity.Name)
	return &blockers{app: a, group: group, read: time.Now()}
}

// news returns what holds up the deletion if that has changed. It never fails: waiting works without it.
func (b *blockers) news(ctx context.Context, conn grpc.ClientConnInterface) []string {
	if b == nil || time.Since(b.read) < blockersInterval {
		return nil
	}
	b.read = time.Now()
	response, items, err := resource.Instances.List(ctx, conn, resource.Query{Parent: b.group}, blockersShown)
	if err != nil {
		return nil // the group is gone, or the next read succeeds
	}
	lines, key := b.conditions(ctx, conn)
	for _, m := range items {
		i := m.(*pb.Instance)
		if mayFinish(i) {
			lines = append(lines, "  "+waitsForTask(i))
			key = append(key, waitsForTask(i))
			continue
		}
		words := []string{"  " + resource.ShortName(i.Name), i.State.String()}
		if hooks := resource.HeldBy(i); hooks != "" {
			words = append(words, "held by "+hooks)
		} else if i.Step != "" {
			words = append(words, i.Step)
		}
		key = append(key, words...)
		if left := output.Until(i.Deadline, b.app.Now()); left != "" {
			words = append(words, left+" left")
		}
		lines = append(lines, strings.Join(words, "  "))
	}
	if more := resource.TotalSize(response) - len(items); more > 0 {
		lines = append(lines, fmt.Sprintf("  and %d more", more))
	}
	found := strings.Join(key, " ")
	if found == b.reported {
		return nil
	}
	b.reported = found
	return lines
}

// conditions returns a line for each condition of the group that holds, and the words that identify them.
func (b *blockers) conditions(ctx context.Context, conn grpc.ClientConnInterface) (lines, key []string) {
	m, err := resource.Groups.Get(ctx, conn, b.group, pb.Consistency_CONSISTENCY_UNSPECIFIED)
	if err != nil {
		return nil, nil
	}
	for _, c := range m.(*pb.Group).Conditions {
		if c.Status == pb.Condition_TRUE {
			lines, key = append(lines, "  "+c.Type+"  "+c.Message), append(key, c.Type, c.Message)
		}
	}
	return lines, key
}
