package huawei

import (
	"context"
	"strings"
	"time"

	"github.com/asctl/as/internal/rpc/dialects"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// The cloud's scheduled tasks are the native ones that set sizes. Those that execute a rule are parts of policies.
func taskOperations() table {
	const all = v1 + "scaling-groups/{scaling_group_id}/scheduled-tasks"
	return table{
		"POST" + all:                            dialects.Op(createTask),
		"GET" + all:                             dialects.Op(listTasks),
		"PUT" + all + "/{scheduled_task_id}":    dialects.Op(updateTask),
		"DELETE" + all + "/{scheduled_task_id}": dialects.Op(deleteTask),
	}
}

type (
	taskRef      struct{ ScalingGroupId, ScheduledTaskId string }
	sizes        struct{ Min, Desire, Max *int32 }
	taskSettings struct {
		Name            string
		ScheduledPolicy *schedule
		InstanceNumber  *sizes
	}
	task struct {
		taskSettings
		TaskId, ScalingGroupId, TenantId string
		CreateTime, UpdateTime           time.Time
	}
	taskList struct {
		PageInfo       struct{ NextMarker string }
		ScheduledTasks []task
	}
)

func (s taskSettings) apply(c *call, t *pb.ScheduledTask) error {
	rename(c, t, s.Name)
	if n := s.InstanceNumber; n != nil {
		t.Action = &pb.ScheduledTask_Capacity_{Capacity: &pb.ScheduledTask_Capacity{MinSize: n.Min, DesiredCapacity: n.Desire, MaxSize: n.Max}}
	}
	if s.ScheduledPolicy == nil {
		return nil
	}
	return s.ScheduledPolicy.apply(t)
}

func createTask(ctx context.Context, c *call, in struct {
	groupRef
	taskSettings
},
) (out struct{ TaskId string }, err error) {
	if in.Name == "" || in.ScheduledPolicy == nil || in.InstanceNumber == nil {
		return out, dialects.Refuse("name, scheduled_policy and instance_number", "are required")
	}
	t := &pb.ScheduledTask{}
	if err := in.apply(c, t); err != nil {
		return out, err
	}
	t, err = dialects.CreateRenamable(ctx, c, c.Group(in.ScalingGroupId), in.Name, "", t)
	out.TaskId = childID(t.GetName())
	return out, err
}

// find returns the full name of the task.
func (r taskRef) find(ctx context.Context, c *call) (string, error) {
	name := childName[*pb.ScheduledTask](c, r.ScheduledTaskId)
	t, err := dialects.Get[*pb.ScheduledTask](ctx, c, name)
	if err == nil && (t.GetCapacity() == nil || groupID(name) != r.ScalingGroupId) {
		err = notFound(name, "a task that sets the sizes of this group")
	}
	return name, err
}

func updateTask(ctx context.Context, c *call, in struct {
	taskRef
	taskSettings
},
) (none, error) {
	name, err := in.find(ctx, c)
	if err == nil {
		_, err = dialects.Update(ctx, c, name, func(t *pb.ScheduledTask) error { return in.apply(c, t) })
	}
	return none{}, err
}

func deleteTask(ctx context.Context, c *call, in taskRef) (none, error) {
	name, err := in.find(ctx, c)
	if err == nil {
		err = dialects.Delete[*pb.ScheduledTask](ctx, c, name)
	}
	return none{}, err
}

func listTasks(ctx context.Context, c *call, in struct {
	ScalingGroupId, Marker string
	Limit                  int32
},
) (out taskList, err error) {
	page, err := dialects.List(ctx, c, dialects.Query[*pb.ScheduledTask]{
		Parent: c.Group(in.ScalingGroupId), Size: in.Limit, Token: in.Marker,
		Keep: func(t *pb.ScheduledTask) bool { return t.GetCapacity() != nil },
	})
	out.PageInfo.NextMarker = page.Next
	out.ScheduledTasks = dialects.Map(page.Rows, func(t *pb.ScheduledTask) task {
		s, n := scheduleOf(t), t.GetCapacity()
		s.RecurrenceType = strings.ToUpper(s.RecurrenceType)
		return task{
			taskSettings: taskSettings{Name: c.NameOf(t), ScheduledPolicy: &s, InstanceNumber: &sizes{n.MinSize, n.DesiredCapacity, n.MaxSize}},
			TaskId:       childID(t.GetName()), ScalingGroupId: groupID(t.GetName()), TenantId: c.Region,
			CreateTime: dialects.Time(t.GetCreateTime()), UpdateTime: dialects.Time(t.GetUpdateTime()),
		}
	})
	return out, err
}
