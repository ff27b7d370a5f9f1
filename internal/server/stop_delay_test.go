package server

import (
	"context"
	"net/http"
	"os"
	"syscall"
	"testing"
	"time"

	"github.com/asctl/as/internal/providers/balancer/builtin"
)

func TestANodeServesDuringTheStopDelayUntilASecondSignal(t *testing.T) {
	c := dev(t)
	var address string
	changePool(c, func(p *builtin.PoolConfig) {
		p.ReadyPath = "/ready"
		p.StopDelay = 30 * time.Second
		address = p.Listen
	})
	signals := make(chan os.Signal)
	c.StopNow = signals
	node, stop := runNode(t, c)
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	client := &http.Client{Transport: &http.Transport{DisableKeepAlives: true}}
	hasStatus := func(want int) bool {
		response, err := client.Get("http://" + address + "/ready")
		return err == nil && response.Body.Close() == nil && response.StatusCode == want
	}
	await(t, ctx, "the pool is ready", func() bool { return hasStatus(http.StatusOK) })
	stopped := make(chan struct{})
	go func() {
		defer close(stopped)
		stop()
	}()
	defer func() { <-stopped }()
	await(t, ctx, "the pool says that it stops", func() bool { return hasStatus(http.StatusServiceUnavailable) })
	await(t, ctx, "the node follows the state", node.hasCurrentState)
	select {
	case signals <- syscall.SIGTERM:
	case <-stopped:
		t.Error("the node has not waited for a second signal")
	}
}
