package main

import (
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/asctl/as/cmd/asctl/app"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// withFinishing returns a group that has its capacity, and a removal that waits for a task.
func withFinishing() *fake {
	one := new(int32(1))
	g := &pb.Group{
		Name: webGroup, State: pb.Group_ACTIVE, DesiredCapacity: one,
		Counts:  &pb.Group_Counts{InService: one, Terminating: one, Total: new(int32(2))},
		Refresh: &pb.Refresh{Id: 1, State: pb.Refresh_SUCCESSFUL},
	}
	removal := activity(webGroup, 1, pb.Activity_REMOVE, pb.Activity_IN_PROGRESS)
	deletion := activity(webGroup+"-old", 1, pb.Activity_DELETE_GROUP, pb.Activity_IN_PROGRESS)
	i := &pb.Instance{
		Name: webGroup + "/instances/i-1", State: pb.Instance_TERMINATING_PROCEED, Activity: removal.Name,
		Configuration: &pb.ConfigurationVersion{Name: "web", Version: 3},
		Finishing:     true, KillTime: timestamppb.New(then.Add(time.Hour)),
		Busy: &pb.BusyAnswer{State: pb.BusyAnswer_UNKNOWN, CheckTime: timestamppb.New(now.Add(-4 * time.Second)), Message: "exit status 2"},
	}
	old := &pb.Instance{Name: deletion.Group + "/instances/i-2", Finishing: true}
	return newFake(g, removal, i, deletion, old).answer("RefreshGroup", g, nil).answer("RemoveInstances", removal, nil).
		answer("DeleteGroup", deletion, nil).answer("CheckBusy", &pb.CheckBusyResponse{Instances: []*pb.Instance{i, old}}, nil)
}

func TestCommandsTellOfFinishingInstances(t *testing.T) {
	const (
		named = "instance web/i-1 of version 3 is finishing its task, until 2026-01-31T19:00:00Z at the latest"
		waits = "waiting for the task of instance i-1, until 2026-01-31T19:00:00Z at the latest; to cut it: asctl instance remove web/i-1 --force"
	)
	for _, c := range []struct {
		line string
		code int
		want string
	}{
		{"apply -f - --wait --timeout 5s", 0, named},
		{"group refresh web --wait --timeout 5s", 0, named},
		{"group get web --wait --timeout 5s", 0, named},
		{"instance remove web/i-1 --wait --timeout 2s", app.ExitTimedOut, waits},
		{"group delete web-old --force --yes --wait --timeout 3s", app.ExitTimedOut, "waiting for the task of instance i-2; to cut it"},
		{"instance list web", 0, "BUSY ASKED KILL-IN web/i-1 TERMINATING_PROCEED,FINISHING - - web@3 - UNKNOWN 4s 54m"},
		{"instance list web --check-busy", 0, "the busy check of web/i-1 has failed: exit status 2"},
		{"instance list web --check-busy", 0, "the busy check of web-old/i-2 has not answered yet"},
		{"instance describe web/i-1", 0, "UNKNOWN (asked 4s ago) Failure: exit status 2 May finish until: 2026-01-31T19:00"},
	} {
		t.Run(c.line, func(t *testing.T) {
			t.Parallel()
			r := run(t, withFinishing(), "kind: Group\nmetadata: {name: web}\nspec: {maxSize: 9}\n", strings.Fields(c.line)...)
			all := r.err.String() + r.out.String()
			if r.code != c.code || strings.Count(strings.Join(strings.Fields(all), " "), c.want) != 1 {
				t.Errorf("exit code %d, want %d and once %q in:\n%s", r.code, c.code, c.want, all)
			}
		})
	}
}
