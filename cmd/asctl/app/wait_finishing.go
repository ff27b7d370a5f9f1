package app

import (
	"context"
	"fmt"

	"github.com/asctl/as/cmd/asctl/output"
	"github.com/asctl/as/cmd/asctl/resource"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// finishingShown is how many finishing instances of a group are named.
const finishingShown = 10

// NameFinishing names the instances that still end their tasks after a wait for the group, once in a command. It never
// fails: the wait has succeeded.
func (a *App) NameFinishing(ctx context.Context, g *pb.Group) {
	if g.Counts.GetTerminating() == 0 || a.finishingNamed[g.Name] {
		return
	}
	query := resource.Query{Parent: g.Name, Filter: "state = TERMINATING_PROCEED AND finishing = true"}
	response, items, err := resource.Instances.List(ctx, a.conn, query, finishingShown)
	if err != nil || len(items) == 0 {
		return
	}
	if a.finishingNamed == nil {
		a.finishingNamed = map[string]bool{}
	}
	a.finishingNamed[g.Name] = true
	for _, m := range items {
		i := m.(*pb.Instance)
		a.Note("instance %s of version %d is finishing its task%s", resource.ShortName(i.Name), i.Configuration.GetVersion(), untilKill(i))
	}
	if resource.IsCutOff(response) {
		a.Note("more are finishing: %s", resource.CommandOn(g.Name, "instance list"))
	}
}

// mayFinish reports whether the instance is finishing, and no caller has forced its removal.
func mayFinish(i *pb.Instance) bool { return i.Finishing && i.StatusCode != "FORCED_OUT_BY" }

// waitsForTask says why the removal of a finishing instance takes long, and how to end it.
func waitsForTask(i *pb.Instance) string {
	return fmt.Sprintf("waiting for the task of instance %s%s; to cut it: %s",
		output.Last(i.Name), untilKill(i), resource.CommandOn(i.Name, "instance remove", "--force"))
}

func untilKill(i *pb.Instance) string {
	if i.KillTime == nil {
		return ""
	}
	return ", until " + output.Time(i.KillTime) + " at the latest"
}

// onlyAwaitsTasks reports whether an activity of the group has nothing left but finishing instances.
func (a *App) onlyAwaitsTasks(ctx context.Context, g *pb.Group, activity *pb.Activity) bool {
	if g.Counts.GetTerminating() == 0 {
		return false
	}
	members := moving{activity: activity.Name}
	members.read(ctx, a.conn, activity, a.Now())
	return members.onlyFinish
}
