package main

import (
	"context"
	"slices"
	"time"

	"github.com/asctl/as/internal/rpc/console"
	"github.com/asctl/as/test/cluster/nodes"
)

// wave is one period of the load of --load. With examples/web.yaml, its peak takes less than a third of a core.
var wave = []struct {
	perSecond int
	length    time.Duration
}{
	{10, 15 * time.Second}, {35, 25 * time.Second}, {60, 25 * time.Second}, {30, 25 * time.Second}, {10, 30 * time.Second},
}

// varyLoad repeats the wave until ctx ends. Each step uses the pool of a node that runs, so nodes may be killed.
func varyLoad(ctx context.Context, cluster *nodes.Cluster) {
	l := newLoad("")
	for n := 0; ctx.Err() == nil; n = (n + 1) % len(wave) {
		node := cluster.Nodes[max(0, slices.IndexFunc(cluster.Nodes, (*nodes.Node).Running))]
		l.url = "http://" + node.Balancer + "/"
		step, cancel := context.WithTimeout(ctx, wave[n].length)
		l.run(step, wave[n].perSecond)
		cancel()
	}
}

func consoleURL(n *nodes.Node) string { return "http://" + n.HTTP + console.Path }
