package cluster_test

import (
	"context"
	"errors"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	pb "github.com/asctl/as/proto/autoscaling/v1"
	"github.com/asctl/as/test/cluster/nodes"
	"github.com/asctl/as/test/tier"
)

// restore restores the file and says what becomes of the machines.
func (w *world) restore(file, machines string) {
	w.Helper()
	w.expectDone("snapshot", "restore", file, "--yes")
	w.expectDone("cluster", "confirm-restore", machines)
}

// TestProcessesOutliveRestores restores a state that knows two of three processes, while a client writes.
func TestProcessesOutliveRestores(t *testing.T) {
	tier.Real(t)
	t.Parallel()
	settings := processProviders()
	w := start(t, nodes.Options{Binary: serverFor(t), Providers: settings})
	w.createConfiguration(&pb.Configuration{Provider: "local", Command: []string{"sleep", "300"}})
	w.createGroup("web", simGroup(2))
	written := simGroup(0)
	written.MaxSize, written.Paused = proto.Int32(1_000_000), true
	w.createGroup("written", written)
	w.awaitSettled("web", 2)
	file := filepath.Join(w.Dir, "saved")
	w.expectDone("snapshot", "save", file)
	w.setDesired("web", 3)
	w.awaitSettled("web", 3)
	running := w.processes()

	var writing sync.WaitGroup
	stop, value := make(chan struct{}), int32(0)
	writing.Go(func() { value = w.write("written", stop) })
	w.restore(file, "--adopt")
	w.awaitSettled("web", 2)
	close(stop)
	writing.Wait()
	newest := w.activities("written")[0]
	if g := w.group("written"); g.GetDesiredCapacity() != value || newest.GetToCapacity() != value {
		t.Errorf("%d was acknowledged last; the group has %d, and its newest activity is %v", value, g.GetDesiredCapacity(), newest)
	}

	var attach []string
	w.eventually("doctor lists the third process", func() error {
		out, _ := w.asctl("doctor")
		for line := range strings.Lines(out) {
			if _, command, found := strings.Cut(line, "asctl instance attach GROUP "); found {
				attach = strings.Fields("instance attach web " + command + " --wait")
				return nil
			}
		}
		return errors.New(out)
	})
	w.expectDone(attach...)
	w.awaitSettled("web", 3)
	same := func(was map[string][]int) bool {
		now := w.processes()
		return maps.EqualFunc(was, now, slices.Equal[[]int])
	}
	if !same(running) {
		t.Errorf("adopted processes did not go on: %v, before %v", w.processes(), running)
	}

	w.restore(file, "--abandon")
	w.awaitSettled("web", 2)
	for id, pids := range running {
		if !slices.Equal(w.processes()[id], pids) {
			t.Errorf("the abandoned process %v of %s was touched: %v", pids, id, w.processes()[id])
		}
	}
	if n := len(w.processes()); n != 5 {
		t.Errorf("%d processes run, want 3 abandoned and 2 new ones", n)
	}
	w.restoreElsewhere(file, settings)
}

// restoreElsewhere restores the file into a new cluster whose processes are in the same directory. This cluster's
// processes go on, and the new one launches its own once the restore is confirmed.
func (w *world) restoreElsewhere(file, settings string) {
	w.Helper()
	running := w.processes()
	other := start(w.T, nodes.Options{Size: 1, Providers: strings.Replace(settings, "{{.Shared}}/instances", w.instanceDir(), 1)})
	other.expectDone("snapshot", "restore", file, "--yes")
	if out, code := other.asctl("cluster", "confirm-restore", "--adopt"); code == 0 || !strings.Contains(out, "from another cluster") {
		w.Errorf("the machines of another cluster can be adopted: exit code %d: %s", code, out)
	}
	time.Sleep(time.Second) // several passes of the scheduler
	if now := w.processes(); !maps.EqualFunc(running, now, slices.Equal[[]int]) {
		w.Errorf("processes changed while the state was held: %v, before %v", now, running)
	}
	other.expectDone("cluster", "confirm-restore", "--abandon")
	other.awaitSettled("web", 2)
	now := w.processes()
	for id, pids := range running {
		if !slices.Equal(now[id], pids) {
			w.Errorf("the process %v of %s belongs to another cluster, and is now %v", pids, id, now[id])
		}
	}
	if len(now) != len(running)+2 {
		w.Errorf("%d processes run, want 2 more than %d", len(now), len(running))
	}
}

// write sets the desired capacity of a paused group to higher and higher values, also while that is refused, until a value
// was acknowledged after stop was closed. It returns that value.
func (w *world) write(group string, stop <-chan struct{}) int32 {
	for value := int32(1); ; value++ {
		err := w.attempt(func(ctx context.Context, a api) error {
			_, err := a.groups.SetDesiredCapacity(ctx, &pb.SetDesiredCapacityRequest{Name: groupName(group), DesiredCapacity: &value})
			return err
		})
		if err != nil && nodes.Reason(err) != "WRONG_STATE" {
			w.Errorf("write %d: %v", value, err)
		}
		select {
		case <-stop:
			if err == nil {
				return value
			}
		default:
		}
	}
}
