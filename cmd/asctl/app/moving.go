package app

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"google.golang.org/grpc"

	"github.com/asctl/as/cmd/asctl/resource"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

const (
	// movingInterval is the time between two reads of the instances that an activity moves.
	movingInterval = time.Second
	// movingRead is the largest number of instances that are read and counted.
	movingRead = 100
)

// moving has what the instances of an activity wait for.
type moving struct {
	activity string
	lastRead time.Time
	// text is such as: 2 PENDING, 1 held by warm-up.
	text string
}

// read reads the instances if the last time was a while ago. It never fails: waiting works without it.
func (m *moving) read(ctx context.Context, conn grpc.ClientConnInterface, activity *pb.Activity) {
	if activity.Status != pb.Activity_IN_PROGRESS || activity.Kind == pb.Activity_DELETE_GROUP ||
		m.text != "" && time.Since(m.lastRead) < movingInterval {
		return
	}
	m.lastRead = time.Now()
	group, _ := resource.SplitName(m.activity)
	query := resource.Query{Parent: group, Filter: fmt.Sprintf("activity = %q", m.activity), Consistency: pb.Consistency_STALE}
	_, items, err := resource.Instances.List(ctx, conn, query, movingRead)
	if err != nil {
		return
	}
	counts := map[string]int{}
	var order []string
	for _, item := range items {
		i := item.(*pb.Instance)
		if i.State == pb.Instance_IN_SERVICE || i.State == pb.Instance_STANDBY {
			continue // it has arrived
		}
		what := stageOf(i)
		if counts[what] == 0 {
			order = append(order, what)
		}
		counts[what]++
	}
	slices.SortStableFunc(order, func(x, y string) int { return counts[y] - counts[x] })
	for i, what := range order {
		order[i] = fmt.Sprintf("%d %s", counts[what], what)
	}
	m.text = strings.Join(order, ", ")
}

// stageOf returns what an instance waits for.
func stageOf(i *pb.Instance) string {
	if hooks := resource.HeldBy(i); hooks != "" {
		return "held by " + hooks
	}
	if i.State == pb.Instance_PENDING && strings.HasPrefix(i.StatusReason, "waiting: ") {
		return i.StatusReason
	}
	return strings.TrimSuffix(i.State.String(), "_PROCEED") // which only says that no hook holds it
}
