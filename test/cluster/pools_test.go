package cluster_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/asctl/as/test/cluster/nodes"
	"github.com/asctl/as/test/tier"
)

func TestClientsOfAllNodesSeeNoFailure(t *testing.T) {
	tier.Real(t)
	t.Parallel()
	w := start(t, nodes.Options{Binary: serverFor(t), Providers: processProviders()})
	w.createConfiguration(webConfiguration())
	w.createGroup("web", webGroup(3))
	w.awaitSettled("web", 3)

	load := w.beginTrafficToAllNodes()
	defer load.end()
	for i, n := range w.Nodes {
		load.pass(50)
		n.Stop()
		if i == 1 { // this node comes back with a target that is gone
			w.setDesired("web", 2)
			w.awaitSettled("web", 2)
		}
		w.restart()
	}
	load.pass(50)
	if sent, failed := load.end(); failed > 0 {
		t.Errorf("%d of %d requests failed, the last: %v", failed, sent, load.last)
	}

	want := slices.Sorted(maps.Keys(w.instances("web", false)))
	for _, n := range w.Nodes {
		n.Kill()
	}
	alone := w.Nodes[0]
	if err := alone.Start(); err != nil {
		t.Fatal(err)
	}
	w.eventually("the node without a majority serves", func() error {
		if response, err := balancerClient.Get("http://" + alone.Balancer); err == nil {
			if response.Body.Close(); response.StatusCode != http.StatusOK {
				t.Fatalf("it responds %s", response.Status)
			}
		}
		if got := w.served(alone); !slices.Equal(got, want) {
			return fmt.Errorf("it serves %v, want %v", got, want)
		}
		return nil
	})
}

// beginTrafficToAllNodes sends requests that nothing may repeat. The nodes take turns, and a client moves on to the
// next one only after a refused connection. Half of the clients keep their connections.
func (w *world) beginTrafficToAllNodes() *traffic {
	var turn atomic.Int32
	dial := func(ctx context.Context, network, _ string) (conn net.Conn, err error) {
		first := int(turn.Add(1))
		for i := range w.Nodes {
			conn, err = new(net.Dialer).DialContext(ctx, network, w.Nodes[(first+i)%len(w.Nodes)].Balancer)
			if !errors.Is(err, syscall.ECONNREFUSED) {
				break
			}
		}
		return conn, err
	}
	ctx, cancel := context.WithCancel(context.Background())
	l := &traffic{cancel: cancel}
	for i := range 6 {
		client := &http.Client{Timeout: patience, Transport: &http.Transport{DialContext: dial, DisableKeepAlives: i%2 == 0}}
		l.wait.Go(func() {
			defer client.CloseIdleConnections()
			for ; ctx.Err() == nil; time.Sleep(20 * time.Millisecond) {
				response, err := client.Post("http://web/", "text/plain", strings.NewReader("x"))
				if err == nil {
					_, err = io.Copy(io.Discard, response.Body)
					if response.Body.Close(); response.StatusCode != http.StatusOK {
						err = errors.New(response.Status)
					}
				}
				l.mu.Lock()
				if l.sent++; err != nil {
					l.failed, l.last = l.failed+1, err
				}
				l.mu.Unlock()
			}
		})
	}
	return l
}
