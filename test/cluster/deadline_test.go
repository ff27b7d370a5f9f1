package cluster_test

import (
	"context"
	"flag"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/asctl/as/internal/providers/contracttest"
	pb "github.com/asctl/as/proto/autoscaling/v1"
	"github.com/asctl/as/test/cluster/nodes"
	"github.com/asctl/as/test/tier"
)

var noticeTime = flag.Duration("deadline.within", 24*time.Second, "the time between the notice and the kill of an instance")

// spotSite answers slowly, so that each instance always has open requests. No instance starts while the file exists.
// Nobody completes the hook, so an instance is still there when its deadline comes.
const spotSite = `
kind: Configuration
metadata: {name: web}
spec:
  provider: local
  command: [sh, -c, 'test ! -e %s && exec %s']
  ports: [8080]
  env: {WORK: 0s, FAULT: slow, START_DELAY: 1s}
---
kind: Group
metadata: {name: web}
spec:
  minSize: 1
  maxSize: 2
  configuration: {name: web}
  balancers: [{provider: edge, pool: web, drainTimeout: %s}]
  healthCheck: {types: [BALANCER]}
`

func TestAnInstanceThatIsKilledAtItsDeadlineFailsNoRequest(t *testing.T) {
	tier.Soak(t, "crashes")
	t.Parallel()
	contracttest.NeedProgram(t, "haproxy", "haproxy")
	t.Run("built-in", func(t *testing.T) {
		t.Parallel()
		w := start(t, nodes.Options{Providers: processProviders()})
		door := w.Followers(w.leader())[0]
		w.loseSpotMachines(door, "tcp", door.Balancer)
	})
	t.Run("HAProxy", func(t *testing.T) {
		t.Parallel()
		p := startProxy(t)
		compute, _, _ := strings.Cut(processProviders(), "  balancer:\n")
		balancer := fmt.Sprintf("  balancer:\n    edge: {type: haproxy, sockets: [%q], pools: {web: {backend: be_web}}}\n",
			"unix:"+p.directory+"/admin.sock")
		w := start(t, nodes.Options{Providers: compute + balancer})
		w.loseSpotMachines(nil, "unix", p.directory+"/http.sock")
	})
}

// loseSpotMachines kills instances under load, with and without a notice. The requests enter at the address, which
// belongs to the node door unless that is nil.
func (w *world) loseSpotMachines(door *nodes.Node, network, address string) {
	soldOut := filepath.Join(w.TempDir(), "sold-out")
	w.manifestCommand(fmt.Sprintf(spotSite, soldOut, webapp(), *noticeTime/4), "apply --wait", 0)
	w.createHook("web", "bye", pb.LifecycleHook_TERMINATING)
	underLoad := func(name string, act func()) (failures []error) {
		stop := postSteadily(network, address)
		time.Sleep(time.Second)
		act()
		time.Sleep(time.Second)
		sent, failures := stop()
		w.Logf("%s: %d of %d requests failed", name, len(failures), sent)
		return failures
	}

	if failures := underLoad("the only instance gets a successor", func() { w.killAfterNotice(door) }); len(failures) > 0 {
		w.Errorf("with a successor: %v", failures)
	}
	w.awaitSettled("web", 1)
	if all := w.instances("web", true); len(all) != 2 {
		w.Errorf("%d instances were launched, want the first and its successor", len(all))
	}

	w.setDesired("web", 2)
	w.awaitSettled("web", 2)
	if err := os.WriteFile(soldOut, nil, 0o644); err != nil {
		w.Fatal(err)
	}
	if failures := underLoad("no successor can launch", func() { w.killAfterNotice(door) }); len(failures) > 0 {
		w.Errorf("without a successor: %v", failures)
	}
	if n := w.group("web").Counts.GetInService(); n != 1 {
		w.Errorf("%d instances serve, although none could launch", n)
	}

	if err := os.Remove(soldOut); err != nil {
		w.Fatal(err)
	}
	w.within(5*time.Minute, "the launch is repeated", func() error {
		if c := w.group("web").Counts; c.GetInService() != 2 {
			return fmt.Errorf("counts are %v", c)
		}
		return nil
	})
	if failures := underLoad("a kill without a notice", func() { w.killInstance(w.oneInService()) }); len(failures) == 0 {
		w.Error("the load does not notice a kill, so it proves nothing")
	}
}

// killAfterNotice removes an instance with a deadline, kills the leader, and kills the instance at that deadline.
func (w *world) killAfterNotice(door *nodes.Node) {
	if leader := w.leader(); leader == door {
		w.transfer(w.Followers(leader)[0])
	}
	id := w.oneInService()
	end := time.Now().Add(*noticeTime - 200*time.Millisecond) // before the deadline lets the hook go
	if out, code := w.asctl("instance", "remove", "web/"+id, "--within", noticeTime.String()); code != 0 {
		w.Fatalf("the removal exits with %d: %s", code, out)
	}
	leader := w.leader()
	leader.Kill()
	w.leader()
	if out, _ := w.asctl("explain", "instance", "web/"+id); !strings.Contains(out, "must be gone by") {
		w.Errorf("the new leader does not know the deadline:\n%s", out)
	}
	w.begin(leader)
	time.Sleep(time.Until(end))
	w.killInstance(id)
	w.eventually("the instance is gone", func() error {
		if i := w.instances("web", false)[id]; i != nil {
			return fmt.Errorf("it is %s", i.State)
		}
		return nil
	})
}

func (w *world) oneInService() string {
	for id, i := range w.instances("web", false) {
		if i.State == pb.Instance_IN_SERVICE {
			return id
		}
	}
	w.Fatal("no instance is in service")
	return ""
}

func (w *world) killInstance(id string) {
	pids := w.processes()[id]
	if len(pids) == 0 {
		w.Fatalf("instance %s has no process to kill", id)
	}
	for _, pid := range pids {
		if err := syscall.Kill(pid, syscall.SIGKILL); err != nil {
			w.Fatal(err)
		}
	}
}

// postSteadily sends 20 requests a second without waiting for earlier ones. No client or balancer repeats a POST.
func postSteadily(network, address string) (stop func() (sent int, failures []error)) {
	client := &http.Client{Timeout: patience, Transport: &http.Transport{
		DisableKeepAlives: true,
		DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
			return new(net.Dialer).DialContext(ctx, network, address)
		},
	}}
	var (
		requests sync.WaitGroup
		mu       sync.Mutex
		sent     int
		failures []error
	)
	ctx, cancel := context.WithCancel(context.Background())
	requests.Go(func() {
		for ; ctx.Err() == nil; time.Sleep(50 * time.Millisecond) {
			sent++
			requests.Go(func() {
				if err := postOnce(client); err != nil {
					mu.Lock()
					defer mu.Unlock()
					failures = append(failures, err)
				}
			})
		}
	})
	return func() (int, []error) {
		cancel()
		requests.Wait()
		return sent, failures
	}
}

func postOnce(client *http.Client) error {
	response, err := client.Post("http://web/", "text/plain", strings.NewReader("order"))
	if err != nil {
		return err
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if err == nil && response.StatusCode != http.StatusOK {
		return fmt.Errorf("status %d: %s", response.StatusCode, body)
	}
	return err
}
