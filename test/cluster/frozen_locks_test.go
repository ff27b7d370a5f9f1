package cluster_test

import (
	"fmt"
	"hash/fnv"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	pb "github.com/asctl/as/proto/autoscaling/v1"
	"github.com/asctl/as/test/cluster/nodes"
	"github.com/asctl/as/test/tier"
)

// The test holds the locks in place of a frozen leader, because a signal cannot be timed to hit them.
func TestLocksOfAFrozenNodeDoNotStopAScaleOut(t *testing.T) {
	tier.Real(t)
	t.Parallel()
	w := start(t, nodes.Options{Size: 1, Providers: processProviders()})
	w.createConfiguration(webConfiguration())
	g := webGroup(0)
	g.WarmPool = &pb.WarmPool{Size: 1, Mode: pb.WarmPool_PAUSED}
	w.createGroup("web", g)
	await := func(state pb.Instance_State) (found string) {
		w.eventually("an instance is "+state.String(), func() error {
			all := w.instances("web", false)
			for id, i := range all {
				if i.State == state {
					found = id
					return nil
				}
			}
			return fmt.Errorf("the instances are %v", all)
		})
		return found
	}
	blocked := await(pb.Instance_WARMED)
	hash := fnv.New32a()
	hash.Write([]byte(blocked))
	gate := holdFileLock(t, filepath.Join(w.instanceDir(), ".as", "locks", fmt.Sprintf("%02d", hash.Sum32()%64)))
	list := holdFileLock(t, filepath.Join(w.Dir, "access", "db.lock"))

	w.setDesired("web", 1)
	serving := await(pb.Instance_IN_SERVICE)
	holder := fmt.Sprintf("process %d holds", os.Getpid())
	if out, _ := w.asctl("explain", "instance", "web/"+blocked); !strings.Contains(out, holder) {
		t.Errorf("explain does not say %q:\n%s", holder, out)
	}

	gate.Close()
	list.Close()
	w.eventually("the blocked instance is removed", func() error {
		if pids := w.processes()[blocked]; len(pids) > 0 {
			return fmt.Errorf("it has the processes %v", pids)
		}
		return nil
	})
	if n := w.starts(serving); n != 1 {
		t.Errorf("%s started %d times", serving, n)
	}
}

func holdFileLock(t *testing.T, path string) *os.File {
	t.Helper()
	f, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { f.Close() })
	if err := syscall.Flock(int(f.Fd()), syscall.LOCK_EX); err != nil {
		t.Fatal(err)
	}
	return f
}
