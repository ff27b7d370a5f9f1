package server

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strings"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/compute/docker"
)

// devContainers is the provider's name, as after asctl cluster up.
const devContainers = "containers"

// AddOwnEngine gives a --dev node a provider whose only host is the Docker Engine at the endpoint. The host has no
// address, so no port is published, and the node reaches the containers on their bridge.
func (c *Config) AddOwnEngine(endpoint string) error {
	socket, isLocal := strings.CutPrefix(endpoint, "unix://")
	switch {
	case !c.Dev:
		return errors.New("only possible with --dev; a cluster gets Docker hosts from asctl host add")
	case c.Providers.Compute[devContainers] != nil:
		return fmt.Errorf("the configuration file already has a provider %s", devContainers)
	case !isLocal:
		return fmt.Errorf("DOCKER_HOST is %s, but the engine must be on this computer: unset it, or set it to unix://PATH", endpoint)
	}
	conn, err := (&net.Dialer{Timeout: 5 * time.Second}).Dial("unix", socket)
	if err != nil {
		return fmt.Errorf("%w; start Docker, join the group docker, or name its socket in DOCKER_HOST", err)
	}
	settings := &docker.Settings{Hosts: map[string]docker.Host{"docker": {Zone: autoscaling.DefaultZone, Endpoint: endpoint}}}
	settings.SetDefaults()
	if c.Providers.Compute == nil {
		c.Providers.Compute = Named[providers.Compute]{}
	}
	c.Providers.Compute[devContainers] = settings
	c.hasOwnEngine = true
	return conn.Close()
}

// markTimeout bounds the marking of the engines, which the first launch waits for.
const markTimeout = 30 * time.Second

// markEngines leaves the volumes of a node in memory, or of one with --docker, to the next node, which may have another
// data directory or none. It runs before the first launch, since a node that is killed does nothing at its end.
func (n *Node) markEngines(ctx context.Context) {
	if n.config.temporary == "" && !n.config.hasOwnEngine {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, markTimeout)
	defer cancel()
	cluster := string(n.cluster.View().Cluster().ID)
	for _, c := range n.outside.compute {
		engines, isDocker := c.(*docker.Provider)
		if !isDocker {
			continue
		}
		hosts, err := providers.HostsOf(ctx, c)
		for _, h := range hosts {
			err = errors.Join(err, engines.MarkTemporary(ctx, h.ID, cluster))
		}
		if err != nil {
			n.log.Warn("volumes cannot be left to the next node: will retry when this one stops", "error", err)
		}
	}
}

// leaveEngine removes the relays, networks and readers that the cluster has on a host, and leaves its volumes to the
// next node.
func leaveEngine(ctx context.Context, c providers.Compute, fence providers.Fence, host string) error {
	engines, isDocker := c.(*docker.Provider)
	if !isDocker {
		return nil
	}
	namespaces, err := engines.NamespacesWithNames(ctx, host, fence.Cluster)
	for _, namespace := range namespaces {
		err = errors.Join(err, engines.SetNames(ctx, fence, host, namespace, nil))
	}
	return errors.Join(err, engines.RemoveReaders(ctx, host, fence.Cluster), engines.MarkTemporary(ctx, host, fence.Cluster))
}
