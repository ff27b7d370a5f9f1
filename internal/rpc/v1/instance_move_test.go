package v1_test

import (
	"context"
	"slices"
	"sync"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/upkeep"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/rpc/rpctest"
	"github.com/asctl/as/internal/rpc/v1"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

func TestMachinesAreLookedAtBeforeTheyAreAttached(t *testing.T) {
	var mu sync.Mutex
	var looked []v1.Dependencies
	c := rpctest.Start(t, 2, func(cfg *rpctest.Config) {
		cfg.V1.Refresh = func(_ context.Context, d v1.Dependencies) {
			mu.Lock()
			defer mu.Unlock()
			looked = append(looked, d)
		}
	})
	rpctest.SetUp(t, c.Nodes[0])
	c.Drive()
	looked = nil
	rpctest.OK[*pb.Activity](t)(c.Nodes[1].Clients().AttachInstances(context.Background(), &pb.AttachInstancesRequest{Parent: rpctest.Web, MachineIds: []string{"m-1", "m-2"}}))
	mu.Lock()
	defer mu.Unlock()
	if len(looked) != 1 || !slices.Equal(looked[0].Machines, []v1.MachineRef{{"sim", "m-1"}, {"sim", "m-2"}}) || len(looked[0].Balancers) != 1 || len(looked[0].AccessLists) != 1 {
		t.Errorf("looked at %+v", looked)
	}
}

func TestARepeatedAttachIsAnsweredWhenItsGroupIsGone(t *testing.T) {
	c := rpctest.Start(t, 1)
	api := rpctest.SetUp(t, c.Nodes[0])
	ctx := context.Background()
	attach := &pb.AttachInstancesRequest{Parent: rpctest.Web, MachineIds: []string{"m-1"}, RequestId: "attach"}
	first := rpctest.OK[*pb.Activity](t)(api.AttachInstances(ctx, attach))
	rpctest.OK[*pb.Activity](t)(api.DeleteGroup(ctx, &pb.DeleteGroupRequest{Name: rpctest.Web, Force: true}))
	c.Drive()
	if again := rpctest.OK[*pb.Activity](t)(api.AttachInstances(ctx, attach)); !proto.Equal(again, first) {
		t.Errorf("repeated: %v, first %v", again, first)
	}
}

func TestAnActivityThatRunsListsItsInstancesAndTheirWay(t *testing.T) {
	c := rpctest.Start(t, 1)
	api := rpctest.SetUp(t, c.Nodes[0])
	ctx := context.Background()
	c.Drive()
	id := string(c.Nodes[0].Instances()[0].ID)
	get := func(name string) *pb.Activity {
		return rpctest.OK[*pb.Activity](t)(api.GetActivity(ctx, &pb.GetActivityRequest{Name: name}))
	}
	check := func(when string, a *pb.Activity, direction pb.Activity_InstanceEntry_Direction, status pb.Activity_Status, description string) {
		t.Helper()
		if len(a.GetInstances()) != 1 {
			t.Fatalf("%s: %v", when, a)
		}
		e := a.GetInstances()[0]
		if e.GetDirection() != direction || e.GetStatus() != status || e.GetDescription() != description || e.GetStartTime() == nil ||
			(status == pb.Activity_SUCCESSFUL) != (e.GetProgressPercent() == 100) {
			t.Errorf("%s: %v", when, e)
		}
	}
	standby := rpctest.OK[*pb.Activity](t)(api.EnterStandby(ctx, &pb.EnterStandbyRequest{Parent: rpctest.Web, Instances: []string{id}, DecrementDesired: true}))
	check("entering", standby, pb.Activity_InstanceEntry_DETACH, pb.Activity_IN_PROGRESS, "Putting instance "+id+" on standby.")
	if m := rpctest.OK[*pb.Instance](t)(api.GetInstance(ctx, &pb.GetInstanceRequest{Name: rpctest.Web + "/instances/" + id})); m.GetActivity() != standby.GetName() || m.GetStep() != "DRAIN" || m.GetDeadline() == nil || m.GetNextStep() == "" {
		t.Errorf("entering: %v", m)
	}
	c.Drive()
	check("entered", get(standby.GetName()), pb.Activity_InstanceEntry_DETACH, pb.Activity_SUCCESSFUL, "Putting instance "+id+" on standby.")
	back := rpctest.OK[*pb.Activity](t)(api.ExitStandby(ctx, &pb.ExitStandbyRequest{Parent: rpctest.Web, Instances: []string{id}}))
	check("leaving", back, pb.Activity_InstanceEntry_ATTACH, pb.Activity_IN_PROGRESS, "Putting instance "+id+" back into service.")
	c.Drive()
	check("left", get(back.GetName()), pb.Activity_InstanceEntry_ATTACH, pb.Activity_SUCCESSFUL, "Putting instance "+id+" back into service.")
	attach := rpctest.OK[*pb.Activity](t)(api.AttachInstances(ctx, &pb.AttachInstancesRequest{Parent: rpctest.Web, MachineIds: []string{"m-1"}}))
	attached := string(instanceOf(attach.GetInstances()[0].GetUid()))
	check("attaching", attach, pb.Activity_InstanceEntry_ATTACH, pb.Activity_IN_PROGRESS, "Attaching instance "+attached+".")
	c.Drive()
	check("attached", get(attach.GetName()), pb.Activity_InstanceEntry_ATTACH, pb.Activity_SUCCESSFUL, "Attaching instance "+attached+".")
	// An instance that is not entrusted is released, also by a removal.
	remove := rpctest.OK[*pb.Activity](t)(api.RemoveInstances(ctx, &pb.RemoveInstancesRequest{Parent: rpctest.Web, Instances: []string{attached}, DecrementDesired: true}))
	check("removing", remove, pb.Activity_InstanceEntry_DETACH, pb.Activity_IN_PROGRESS, "Detaching instance "+attached+".")
	c.Drive()
	check("removed", get(remove.GetName()), pb.Activity_InstanceEntry_DETACH, pb.Activity_SUCCESSFUL, "Detaching instance "+attached+".")
	if m := rpctest.OK[*pb.ListReleasedMachinesResponse](t)(api.ListReleasedMachines(ctx, &pb.ListReleasedMachinesRequest{Parent: rpctest.Namespace})); len(m.GetReleasedMachines()) != 1 || m.GetReleasedMachines()[0].GetMachineId() != "m-1" {
		t.Errorf("%v", m)
	}
}

func instanceOf(uid string) autoscaling.InstanceID {
	id, _ := autoscaling.InstanceOfUID(autoscaling.UID(uid))
	return id
}

func TestADeletionShowsHowFarItIsAndWhatHoldsIt(t *testing.T) {
	c := rpctest.Start(t, 1)
	api := rpctest.SetUp(t, c.Nodes[0])
	ctx := context.Background()
	rpctest.OK[*pb.LifecycleHook](t)(api.CreateLifecycleHook(ctx, &pb.CreateLifecycleHookRequest{Parent: rpctest.Web, LifecycleHookId: "backup", LifecycleHook: &pb.LifecycleHook{Transition: pb.LifecycleHook_TERMINATING}}))
	c.Drive()
	a := rpctest.OK[*pb.Activity](t)(api.DeleteGroup(ctx, &pb.DeleteGroupRequest{Name: rpctest.Web, Force: true}))
	if a.GetProgressPercent() != 0 || a.GetCount() != 2 {
		t.Errorf("%v", a)
	}
	c.Drive()
	waiting := rpctest.OK[*pb.ListLifecycleActionsResponse](t)(api.ListLifecycleActions(ctx, &pb.ListLifecycleActionsRequest{Parent: rpctest.Web})).GetLifecycleActions()
	if len(waiting) != 2 || waiting[0].GetTransition() != pb.LifecycleHook_TERMINATING || waiting[0].GetActivity() != a.GetName() {
		t.Fatalf("%v", waiting)
	}
	rpctest.OK[*pb.CompleteLifecycleActionResponse](t)(api.CompleteLifecycleAction(ctx, &pb.CompleteLifecycleActionRequest{Parent: rpctest.Web, Token: waiting[0].GetToken(), Result: pb.LifecycleHook_ROLLBACK}))
	c.Drive() // ROLLBACK counts as CONTINUE
	a = rpctest.OK[*pb.Activity](t)(api.GetActivity(ctx, &pb.GetActivityRequest{Name: a.GetName()}))
	if a.GetProgressPercent() != 50 || a.GetStatus() != pb.Activity_IN_PROGRESS {
		t.Errorf("%v", a)
	}
	// A second request can skip the hooks.
	again := rpctest.OK[*pb.Activity](t)(api.DeleteGroup(ctx, &pb.DeleteGroupRequest{Name: rpctest.Web, Force: true, SkipHooks: true}))
	if again.GetName() != a.GetName() || len(again.GetNotes()) == 0 {
		t.Errorf("%v", again)
	}
	c.Drive()
	c.Do(func(tx *fsm.Tx) error {
		for g := range tx.Groups("") {
			for _, write := range upkeep.Deletion(tx.Reader, g) {
				write(tx)
			}
		}
		return nil
	})
	if a = rpctest.OK[*pb.Activity](t)(api.GetActivity(ctx, &pb.GetActivityRequest{Name: a.GetName()})); a.GetProgressPercent() != 100 || a.GetStatus() != pb.Activity_SUCCESSFUL {
		t.Errorf("%v", a)
	}
}
