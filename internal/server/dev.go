package server

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"net"
	"os"
	"path/filepath"
	"time"

	"go.yaml.in/yaml/v4"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/compute/sim"
	"github.com/asctl/as/internal/rpc/console"
)

// devProviders are the providers of a --dev node.
const devProviders = `
compute:
  local: {type: process, directory: instances}
  sim: {type: sim, machines: [m-1, m-2, m-3]}
balancer:
  edge: {type: builtin, pools: {web: {listen: "127.0.0.1:7500", mode: http}}}
access-list:
  files: {type: file, directory: access}
`

// PrepareDev sets the node id, the dialects and the providers that --dev leaves open. The providers' directories are in
// the data directory, or in a temporary one.
func (c *Config) PrepareDev() error {
	if c.NodeID == "" {
		c.NodeID = "dev"
	}
	if c.Dialects.Enabled == nil {
		c.Dialects.Enabled = dialectNames()
	}
	dir := c.DataDir
	if dir == "" {
		var err error
		if dir, err = os.MkdirTemp("", "asserver-dev-"); err != nil {
			return err
		}
		c.temporary = dir
	}
	var node yaml.Node
	if err := yaml.Unmarshal([]byte(devProviders), &node); err != nil {
		return err
	}
	var ready Providers
	if err := ready.Read(node.Content[0], dir); err != nil {
		return err
	}
	if c.DataDir != "" { // the state outlasts the node, and expects its machines
		ready.Compute["sim"].(*sim.Settings).Directory = filepath.Join(dir, "sim")
	}
	// Providers of the configuration file replace those of the same name.
	maps.Copy(ready.Compute, c.Providers.Compute)
	maps.Copy(ready.Balancer, c.Providers.Balancer)
	maps.Copy(ready.AccessList, c.Providers.AccessList)
	ready.MetricSource = c.Providers.MetricSource
	c.Providers = ready
	return nil
}

// consoleURL returns where a browser finds the console. The host is the configured one, which a certificate names.
func (n *Node) consoleURL(listening net.Addr) string {
	scheme := "http://"
	if n.certificates != nil {
		scheme = "https://"
	}
	host, _, _ := net.SplitHostPort(n.config.HTTPAddr) // Validate has checked it
	_, port, _ := net.SplitHostPort(listening.String())
	return scheme + cmp.Or(n.config.AdvertiseHTTPAddr, net.JoinHostPort(cmp.Or(host, "localhost"), port)) + console.Path
}

// devCleanUpTimeout bounds the listing and the removal of the machines of a --dev node on a host.
const devCleanUpTimeout = time.Minute

// removeTemporary ends the machines of a node whose state was in memory, because nothing else knows them. It releases
// attached machines that were not entrusted to the cluster. Then it removes the node's directory.
func (n *Node) removeTemporary() error {
	if n.config.temporary == "" {
		return nil
	}
	var err error
	if record := n.cluster.View().Cluster(); record != nil {
		// No later leader exists, so the highest epoch is safe.
		err = n.removeMachines(providers.Fence{Cluster: string(record.ID), Incarnation: string(record.Incarnation), Epoch: 1 << 62})
	}
	return errors.Join(err, os.RemoveAll(n.config.temporary))
}

// removeMachines removes what windDown has left on all hosts.
func (n *Node) removeMachines(fence providers.Fence) error {
	var errs []error
	for _, c := range n.outside.compute {
		ctx, cancel := cleanUpContext()
		hosts, err := providers.HostsOf(ctx, c)
		cancel()
		errs = append(errs, err)
		for _, h := range hosts {
			errs = append(errs, n.clearHost(c, fence, h.ID))
		}
	}
	return errors.Join(errs...)
}

func cleanUpContext() (context.Context, context.CancelFunc) {
	return context.WithTimeout(context.Background(), devCleanUpTimeout)
}

// clearHost removes the cluster's machines from a host.
func (n *Node) clearHost(c providers.Compute, fence providers.Fence, host string) error {
	ctx, cancel := cleanUpContext()
	defer cancel()
	listing, err := c.List(ctx, host, fence.Cluster)
	for _, m := range listing.Machines {
		err = errors.Join(err, n.forgetMachine(ctx, c, fence, host, m.Instance))
	}
	return errors.Join(err, leaveEngine(ctx, c, fence, host))
}

func (n *Node) forgetMachine(ctx context.Context, c providers.Compute, fence providers.Fence, host, instance string) error {
	if i := n.cluster.View().FindInstance(autoscaling.InstanceID(instance)); i != nil && i.OnlyReleased() {
		if adopter, ok := c.(providers.Adopter); ok {
			return adopter.Release(ctx, fence, host, instance)
		}
	}
	return c.Remove(ctx, fence, host, instance)
}
