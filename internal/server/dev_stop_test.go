package server

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/asctl/as/internal/autoscaling"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// slowWorker notes each stop signal in the file $1, and ends its task about two seconds after the first.
const slowWorker = `trap 'echo signal >>"$1"' TERM
echo start >>"$1"
until grep -q signal "$1"; do sleep 0.1; done
for n in 1 2 3 4 5 6 7 8 9 10; do sleep 0.2; done
echo done >>"$1"`

func TestProcessesFinishAfterOneSignalWhenTheNodeEnds(t *testing.T) {
	c := dev(t)
	c.DataDir = ""
	if err := c.PrepareDev(); err != nil {
		t.Fatal(err)
	}
	_, stop := runNode(t, c)
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	directory := t.TempDir()
	notes := func(group string) string {
		text, _ := os.ReadFile(filepath.Join(directory, group)) // it is missing before the start
		return strings.Join(strings.Fields(string(text)), " ")
	}
	checks := map[string]*pb.BusyCheck{"plain": nil, "checked": {Metric: "busy"}, "leaving": nil, "finishing": {Metric: "busy"}}
	for group, check := range checks {
		command := []string{"sh", "-c", slowWorker, "worker", filepath.Join(directory, group)}
		serveGroupWith(t, c, group, &pb.Configuration{Provider: "local", Command: command, StopTimeout: durationpb.New(time.Minute)}, check)
	}
	groups := pb.NewGroupServiceClient(connect(t, c))
	for _, group := range []string{"leaving", "finishing"} {
		if _, err := groups.DeleteGroup(ctx, &pb.DeleteGroupRequest{Name: "namespaces/default/groups/" + group, Force: true}); err != nil {
			t.Fatal(err)
		}
		await(t, ctx, group+" has its signal", func() bool { return strings.Contains(notes(group), "signal") })
	}
	stop()
	for group := range checks {
		if got := notes(group); got != "start signal done" {
			t.Errorf("%s has noted %q", group, got)
		}
	}
}

func TestAProtectedWorkerEndsItsTaskWhenTheNodeEnds(t *testing.T) {
	c := dev(t)
	c.DataDir = ""
	if err := c.PrepareDev(); err != nil {
		t.Fatal(err)
	}
	node, stop := runNode(t, c)
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	sleeps := &pb.Configuration{Provider: "local", Command: []string{"sleep", "600"}}
	worker := serveGroupWith(t, c, "worker", sleeps, nil)
	serveGroupWith(t, c, "idle", sleeps, nil)
	view := node.cluster.View()
	i := slices.Collect(view.Instances(view.GroupByID("default", "worker").UID))[0]
	instances := pb.NewInstanceServiceClient(connect(t, c))
	protect := func(duration *durationpb.Duration) {
		t.Helper()
		_, err := instances.SetInstanceProtection(ctx, &pb.SetInstanceProtectionRequest{
			Parent: worker, Instances: []string{string(i.ID)}, Protected: duration != nil, ExpireAfter: duration,
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	protect(durationpb.New(time.Minute))

	var stopping sync.WaitGroup
	stopping.Go(stop)
	defer stopping.Wait()
	hasEnded := func(i *autoscaling.Instance) bool {
		has, _ := node.outside.hasEnded(ctx, i)
		return has
	}
	idle := slices.Collect(view.Instances(view.GroupByID("default", "idle").UID))[0]
	await(t, ctx, "the node ends", node.windsDown.Load)
	time.Sleep(time.Second) // in which it would stop them
	protect(durationpb.New(time.Minute))
	if hasEnded(i) || hasEnded(idle) {
		t.Error("the protected worker, or a group that it may need, has been stopped")
	}
	protect(nil)
}

func TestAGroupIsNotReadyRightAfterItsProcessHasEnded(t *testing.T) {
	c := dev(t)
	runNode(t, c)
	pidFile := filepath.Join(t.TempDir(), "pid")
	command := []string{"sh", "-c", `test -e "$0" && exit; echo $$ >"$0"; exec sleep 60`, pidFile}
	group := serveGroupWith(t, c, "worker", &pb.Configuration{Provider: "local", Command: command}, nil)
	decisions := pb.NewDecisionServiceClient(connect(t, c))
	var pid int
	await(t, t.Context(), "the process has written its id", func() bool {
		text, _ := os.ReadFile(pidFile)
		pid, _ = strconv.Atoi(strings.TrimSpace(string(text)))
		return pid > 0
	})
	if err := syscall.Kill(pid, syscall.SIGKILL); err != nil {
		t.Fatal(err)
	}
	await(t, t.Context(), "the process is gone", func() bool { return syscall.Kill(pid, 0) != nil })
	e, err := decisions.ExplainGroup(t.Context(), &pb.ExplainGroupRequest{Name: group})
	if err != nil || len(e.GetReadiness().GetDoubts()) == 0 {
		t.Errorf("the group is ready without a process; error: %v", err)
	}
}
