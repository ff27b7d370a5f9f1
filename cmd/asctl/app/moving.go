package app

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"google.golang.org/grpc"

	"github.com/asctl/as/cmd/asctl/output"
	"github.com/asctl/as/cmd/asctl/resource"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

const (
	// movingInterval is the time between two reads of the instances that an activity moves.
	movingInterval = time.Second
	// movingRead is the largest number of instances that are read and counted.
	movingRead = 100
	// ordinaryStep is how long an instance may wait before the reason is shown. Every program fails its first checks.
	ordinaryStep = 5 * time.Second
	// finishingStage is the stage of an instance that runs only to end its task.
	finishingStage = "finishing a task"
)

// moving has what the instances of an activity wait for.
type moving struct {
	activity string
	lastRead time.Time
	// text is such as: 2 PENDING, 1 held by warm-up.
	text string
	// reason is why the first instance that is late waits, such as the last error of its health check.
	reason string
	told   string
	// isHeld reports that a launch waits for something else than its machine.
	isHeld bool
	// onlyFinish reports that all instances which have not arrived are finishing their tasks.
	onlyFinish bool
}

// read reads the instances if the last time was a while ago. It never fails: waiting works without it.
func (m *moving) read(ctx context.Context, conn grpc.ClientConnInterface, activity *pb.Activity, now time.Time) {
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
	m.reason = ""
	m.isHeld = false
	for _, item := range items {
		i := item.(*pb.Instance)
		if i.State == pb.Instance_IN_SERVICE || i.State == pb.Instance_STANDBY {
			continue // it has arrived
		}
		m.reason = cmp.Or(m.reason, reasonOf(i, now))
		m.isHeld = m.isHeld || i.StatusCode == "LAUNCH_WAITS"
		what := stageOf(i)
		if counts[what] == 0 {
			order = append(order, what)
		}
		counts[what]++
	}
	m.onlyFinish = len(order) == 1 && order[0] == finishingStage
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
	if mayFinish(i) {
		return finishingStage
	}
	if i.State == pb.Instance_PENDING && i.StatusCode == "LAUNCH_WAITS" {
		return i.StatusReason
	}
	return strings.TrimSuffix(i.State.String(), "_PROCEED") // which only says that no hook holds it
}

// reasonOf returns why a launch or a stop takes long, or "" if it does not, or stageOf says why.
func reasonOf(i *pb.Instance, now time.Time) string {
	isLaunching := i.State == pb.Instance_PENDING || i.State == pb.Instance_PENDING_PROCEED
	isLate := now.Sub(i.UpdateTime.AsTime()) >= ordinaryStep
	if mayFinish(i) && isLate {
		return waitsForTask(i)
	}
	if !isLaunching || !isLate || i.StatusReason == "" || stageOf(i) == i.StatusReason {
		return ""
	}
	step := "at step " + i.Step
	if i.Step == "CHECK" {
		step = "for its health check"
	}
	return fmt.Sprintf("instance %s is waiting %s: %s", output.Last(i.Name), step, output.Line(i.StatusReason))
}

// news returns the reason if it has changed since the last call.
func (m *moving) news() string {
	if m.reason == m.told || m.reason == "" {
		return ""
	}
	m.told = m.reason
	return m.reason
}
