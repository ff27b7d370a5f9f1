package cluster_test

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"syscall"
	"testing"

	pb "github.com/asctl/as/proto/autoscaling/v1"
	"github.com/asctl/as/test/cluster/nodes"
	"github.com/asctl/as/test/tier"
)

// TestTheExampleWakesOnARequestAndSleepsAgain runs examples/scale-to-zero.yaml. The leader is killed before it can act on
// the second request.
func TestTheExampleWakesOnARequestAndSleepsAgain(t *testing.T) {
	tier.Real(t)
	t.Parallel()
	w := start(t, nodes.Options{Binary: serverFor(t), Providers: processProviders()})
	if out, code := w.asctl("apply", "-f", "../../examples/scale-to-zero.yaml", "--wait"); code != 0 {
		t.Fatal(out)
	}
	client := &http.Client{Timeout: 2 * patience}
	defer client.CloseIdleConnections()
	get := func(n *nodes.Node, path, want string) error {
		response, err := client.Get("http://" + n.Balancer + path)
		if err != nil {
			return err
		}
		defer response.Body.Close()
		if body, err := io.ReadAll(response.Body); err != nil || response.StatusCode != http.StatusOK || !strings.Contains(string(body), want) {
			return errors.Join(err, fmt.Errorf("%s: %s %q; want %q", path, response.Status, body, want))
		}
		return nil
	}
	awaitSleep := func(n *nodes.Node) {
		w.eventually("a monitor finds the group asleep", func() error { return get(n, "/healthz", "asleep") })
	}

	follower := w.Followers(w.leader())[0]
	awaitSleep(follower)
	if err := get(follower, "/", "i-"); err != nil {
		t.Fatal(err)
	}
	awaitSleep(follower)
	w.awaitSettled("ondemand", 0)
	if left := w.processes(); len(left) > 0 {
		t.Errorf("the sleeping group has processes: %v", left)
	}

	leader := w.leader()
	follower = w.Followers(leader)[0]
	awaitSleep(follower)
	if err := leader.Signal(syscall.SIGSTOP); err != nil {
		t.Fatal(err)
	}
	answered := make(chan error, 1)
	go func() { answered <- get(follower, "/", "i-") }()
	leader.Kill()
	if err := <-answered; err != nil {
		t.Fatal(err)
	}
	wakes := 0
	for _, a := range w.activities("ondemand") {
		if a.GetTrigger().GetKind() == pb.Activity_Trigger_TRAFFIC && a.Kind == pb.Activity_SCALE_OUT {
			wakes++
		}
	}
	if wakes != 2 {
		t.Errorf("%d wakes, want 2", wakes)
	}
}
