package setup

import (
	"context"
	"strconv"
	"time"

	"github.com/asctl/as/cmd/asctl/client"
)

// readUptime notes since when the node may have served. Without a record of its start, that is now.
func (n *node) readUptime() {
	seconds, _ := strconv.Atoi(n.facts["uptime"])
	n.servesSince = time.Now().Add(-time.Duration(max(seconds, 0)) * time.Second)
}

// awaitBalancer waits until a balancer can have taken back all nodes but one. It needs as many checks for that as it
// needs to take a node out, so the time is the pool's stop-delay.
func (u *up) awaitBalancer(ctx context.Context, next *node) error {
	if len(u.Door.proxies()) == 0 {
		return nil
	}
	var wait time.Duration
	for _, n := range u.nodes {
		if n != next {
			wait = max(wait, time.Until(n.servesSince.Add(max(n.config.web.StopDelay, 0))))
		}
	}
	if wait <= 0 {
		return nil
	}
	u.Print("%s: waiting %s, so that your balancer takes the other nodes back first", next.label, wait.Round(time.Second))
	return client.Sleep(ctx, wait)
}

// describeBalancer says what to configure in the balancer.
func (u *up) describeBalancer(addresses string) {
	web := u.nodes[0].config.web
	if web.ProxyProtocol {
		u.Print("Forward  TCP ports 80 and 443 to %s, with the PROXY protocol, also in health checks", addresses)
	} else {
		u.Print("Forward  HTTP to port 80 of %s, and let the balancer replace X-Forwarded-For and X-Forwarded-Proto", addresses)
	}
	switch {
	case web.ReadyPath == "":
	case web.StopDelay > 0:
		u.Print("Check    GET %s on port 80; the balancer must take a node out, and back in, within %s",
			web.ReadyPath, web.StopDelay)
	default:
		u.Print("Check    GET %s on port 80", web.ReadyPath)
	}
}
