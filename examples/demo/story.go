package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"syscall"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/protobuf/types/known/fieldmaskpb"

	pb "github.com/asctl/as/proto/autoscaling/v1"
	"github.com/asctl/as/test/cluster/nodes"
)

// The loads of the story, in requests a second. With examples/web.yaml they need 2, 4 and 7 instances.
const (
	quietLoad = 15
	busyLoad  = 45
	peakLoad  = 90
)

// teller has the state that the chapters share.
type teller struct {
	cluster  *nodes.Cluster
	manifest string
	observer *observer
	screen   *screen
	load     *load
	failOver time.Duration
	killed   *nodes.Node
	canary   *canaryCounter // nil: the story has no bad version
}

// story applies the manifest and tells its story, which tell has.
func story(ctx context.Context, cluster *nodes.Cluster, manifest string, tell func(context.Context, *teller) error) error {
	observer, err := newObserver(cluster)
	if err != nil {
		return err
	}
	defer observer.close()

	if err := asctl(ctx, cluster, "apply", "-f", manifest); err != nil {
		return err
	}
	watching, stopWatching := context.WithCancel(ctx)
	watched := make(chan struct{})
	go func() { defer close(watched); observer.follow(watching) }()
	defer func() { stopWatching(); <-watched }()

	leader, err := cluster.Leader(ctx)
	if err != nil {
		return err
	}
	return tell(ctx, &teller{cluster: cluster, manifest: manifest, observer: observer, screen: newScreen(), killed: leader})
}

// asctl shows a command and runs it.
func asctl(ctx context.Context, cluster *nodes.Cluster, args ...string) error {
	command := exec.CommandContext(ctx, "asctl", append([]string{"--addr", strings.Join(cluster.GRPCAddresses(), ",")}, args...)...)
	command.Stdout, command.Stderr = os.Stdout, os.Stderr
	fmt.Println("$ asctl", strings.Join(args, " "))
	return command.Run()
}

// loading sends requests until the returned function is called, which waits for the last ones.
func (t *teller) loading(ctx context.Context, perSecond int) (end func()) {
	ctx, cancel := context.WithCancel(ctx)
	ended := make(chan struct{})
	go func() { defer close(ended); t.load.run(ctx, perSecond) }()
	return func() { cancel(); <-ended }
}

// scalingOut is the moment at which the leader is killed.
func scalingOut(p picture) bool {
	return p.group.GetDesiredCapacity() > 2 && p.in(pb.Instance_IN_SERVICE) < int(p.group.GetDesiredCapacity())
}

// serving holds when the group has all that it desires, and at least this many instances.
func serving(least int) func(picture) bool {
	return func(p picture) bool {
		return p.in(pb.Instance_IN_SERVICE) >= max(least, int(p.group.GetDesiredCapacity()))
	}
}

// killLeader kills the leader and waits until another one accepts a change.
func (t *teller) killLeader(ctx context.Context) error {
	t.screen.say("scaling out; kill -9 of the leader, %s", t.killed.ID)
	t.killed.Kill()
	if err := t.measureFailOver(ctx); err != nil {
		return err
	}
	t.screen.say("a new leader after %s goes on with the scale-out", t.failOver.Round(time.Millisecond))
	return nil
}

func tellOfProcesses(ctx context.Context, t *teller) error {
	t.load = newLoad("http://" + t.cluster.Followers(t.killed)[0].Balancer + "/") // not through the node that is killed
	t.screen.announce(consoleURL(t.cluster.Followers(t.killed)[0]))
	t.canary = countCanary(t.load)
	t.screen.say("two instances, no load")
	if err := t.until(ctx, time.Minute, func(p picture) bool { return p.in(pb.Instance_IN_SERVICE) == 2 }); err != nil {
		return err
	}

	t.screen.say("%d requests/s through a follower's balancer: the rule keeps CPU below its target", busyLoad)
	endQuiet := t.loading(ctx, quietLoad)
	defer endQuiet()
	endBusy := t.loading(ctx, busyLoad-quietLoad)
	defer endBusy()
	if err := t.until(ctx, time.Minute, func(p picture) bool { return p.group.GetDesiredCapacity() > 2 }); err != nil {
		return err
	}
	if err := t.killLeader(ctx); err != nil {
		return err
	}
	if err := t.until(ctx, time.Minute, serving(4)); err != nil {
		return err
	}

	t.screen.say("%d requests/s: the rule follows under the new leader", peakLoad)
	endPeak := t.loading(ctx, peakLoad-busyLoad)
	defer endPeak()
	full := serving(6)
	if err := t.until(ctx, 2*time.Minute, full); err != nil {
		return err
	}

	victim, err := t.killInstance(ctx)
	if err != nil {
		return err
	}
	t.screen.say("kill -9 of an instance, %s: it is replaced", victim)
	replaced := func(p picture) bool {
		for _, i := range p.instances {
			if strings.HasSuffix(i.Name, victim) {
				return false
			}
		}
		return full(p)
	}
	if err := t.until(ctx, time.Minute, replaced); err != nil {
		return err
	}
	if err := t.killed.Start(); err != nil {
		return err
	}

	t.screen.say("%d requests/s: the rule scales in, draining; %s is back", quietLoad, t.killed.ID)
	endPeak()
	endBusy()
	if err := t.until(ctx, 2*time.Minute, func(p picture) bool { return p.in(pb.Instance_IN_SERVICE) == 2 && len(p.instances) == 2 }); err != nil {
		return err
	}
	if err := t.deployVersions(ctx); err != nil {
		return err
	}
	endQuiet()
	if err := t.summary(ctx); err != nil {
		return err
	}
	fmt.Println("\nmake run leaves such a cluster running under load, to watch in the console; docs/guide/tour.md has commands to try")
	return nil
}

// until draws the picture twice a second until it satisfies the predicate.
func (t *teller) until(ctx context.Context, patience time.Duration, is func(picture) bool) error {
	ctx, cancel := context.WithTimeoutCause(ctx, patience, errors.New("this took too long: "+t.screen.chapter))
	defer cancel()
	shown := time.Time{}
	for {
		p, err := t.observer.look(ctx)
		if err == nil {
			done := is(p)
			if done || time.Since(shown) > 500*time.Millisecond {
				t.screen.show(p, t.observer, t.load)
				shown = time.Now()
			}
			if done {
				return nil
			}
		}
		select {
		case <-ctx.Done():
			return errors.Join(context.Cause(ctx), err)
		case <-time.After(20 * time.Millisecond):
		}
	}
}

// measureFailOver writes until a write is accepted: the fail-over time as a
// caller of the API sees it.
func (t *teller) measureFailOver(ctx context.Context) error {
	start := time.Now()
	ctx, cancel := context.WithTimeout(ctx, 30*time.Second)
	defer cancel()
	for attempt := 0; ; attempt++ {
		err := t.observer.each(func(conn *grpc.ClientConn) error {
			_, err := pb.NewGroupServiceClient(conn).UpdateGroup(ctx, &pb.UpdateGroupRequest{
				Group:      &pb.Group{Name: groupName, Labels: map[string]string{"tier": "web", "fail-over": strconv.Itoa(attempt)}},
				UpdateMask: &fieldmaskpb.FieldMask{Paths: []string{"labels"}},
			})
			return err
		})
		if err == nil {
			t.failOver = time.Since(start)
			return nil
		}
		select {
		case <-ctx.Done():
			return err
		case <-time.After(2 * time.Millisecond):
		}
	}
}

// killInstance kills the process of one instance in service and returns its id.
func (t *teller) killInstance(ctx context.Context) (string, error) {
	p, err := t.observer.look(ctx)
	if err != nil {
		return "", err
	}
	for _, i := range p.instances {
		if i.State != pb.Instance_IN_SERVICE {
			continue
		}
		id := i.Name[strings.LastIndex(i.Name, "/")+1:]
		pid, err := pidOf(id)
		if err != nil {
			return "", err
		}
		return id, syscall.Kill(pid, syscall.SIGKILL)
	}
	return "", errors.New("no instance is in service")
}

// pidOf finds an instance's process by the variable that every instance has.
func pidOf(instance string) (int, error) {
	entries, err := os.ReadDir("/proc")
	if err != nil {
		return 0, err
	}
	for _, e := range entries {
		pid, err := strconv.Atoi(e.Name())
		if err != nil {
			continue
		}
		environment, err := os.ReadFile("/proc/" + e.Name() + "/environ")
		if err == nil && strings.Contains("\x00"+string(environment), "\x00AS_INSTANCE="+instance+"\x00") {
			return pid, nil
		}
	}
	return 0, fmt.Errorf("no process of %s", instance)
}

func (t *teller) summary(ctx context.Context) error {
	p, err := t.observer.look(ctx)
	if err != nil {
		return err
	}
	asked := t.observer.count(func(e *pb.Event) bool {
		return e.Type == pb.Event_INSTANCE_STATE && e.State == pb.Instance_INITIAL
	})
	hasMachine := map[string]bool{}
	made := t.observer.count(func(e *pb.Event) bool {
		created := e.Type == pb.Event_INSTANCE_STEP && e.Step == "CREATE"
		hasMachine[e.Instance] = hasMachine[e.Instance] || created
		return created
	})
	ended := func(e *pb.Event) bool { return e.Type == pb.Event_INSTANCE_STATE && e.State == pb.Instance_TERMINATED }
	gone := t.observer.count(func(e *pb.Event) bool { return ended(e) && hasMachine[e.Instance] })
	moved := t.observer.count(func(e *pb.Event) bool { return ended(e) && !hasMachine[e.Instance] })
	fmt.Printf("\nrequests sent      %d\nrequests failed    %d\n", t.load.sent.Load(), t.load.failed.Load())
	if t.load.failed.Load() > 0 {
		fmt.Printf("  by cause         %s\n  last error       %s\n", t.load.failures(), t.load.lastError)
	}
	if t.canary != nil {
		failed := t.canary.failed.Load()
		fmt.Printf("  by the canary    %d (of the bad version, until it was rolled back)\n  by anything else %d\n",
			failed, t.load.failed.Load()-failed)
	}
	fmt.Printf("launches asked     %d\nmachines made      %d\nmachines gone      %d\nin service now     %d\n",
		asked, made, gone, p.in(pb.Instance_IN_SERVICE))
	if moved > 0 {
		fmt.Printf("launches moved     %d (their host stopped responding before it had made the machine)\n", moved)
	}
	if t.failOver > 0 {
		fmt.Printf("fail-over          %s (kill -9 of the leader to the next accepted write)\n", t.failOver.Round(100*time.Microsecond))
	}
	if asked != made+moved || made-gone != p.in(pb.Instance_IN_SERVICE) {
		return errors.New("the books do not balance")
	}
	return nil
}

// removeGroup deletes the group with its instances, so that no process outlives the demo.
func removeGroup(cluster *nodes.Cluster) {
	ctx, cancel := context.WithTimeout(context.Background(), 30*time.Second)
	defer cancel()
	remove := exec.CommandContext(ctx, "asctl", "--addr", strings.Join(cluster.GRPCAddresses(), ","), "group", "delete", "web", "--force", "--yes", "--wait")
	if out, err := remove.CombinedOutput(); err != nil && !strings.Contains(string(out), "NOT_FOUND") {
		fmt.Fprintf(os.Stderr, "removing the group: %v: %s", err, out)
	}
}
