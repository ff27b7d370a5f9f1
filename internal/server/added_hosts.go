package server

import (
	"context"
	"crypto/ed25519"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/text"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
	v1 "github.com/asctl/as/internal/rpc/v1"
)

func (n *Node) addedHosts(provider string) (hosts []providers.Host) {
	for h := range n.cluster.View().Hosts(provider) {
		if h.IsAdded() {
			hosts = append(hosts, providers.Host{ID: h.ID, Zone: h.Zone, Added: h.Added})
		}
	}
	return hosts
}

func (n *Node) sshKey() (ed25519.PrivateKey, error) {
	k := n.cluster.View().Cluster().GetSSHKey()
	if k == nil {
		return nil, errors.New("the cluster has no SSH key yet: put the line of `asctl host ssh-key` on the host first")
	}
	seed, err := n.keys.Open(k.Public, k.KeyID, k.Sealed)
	if err != nil {
		return nil, fmt.Errorf("the cluster's SSH key cannot be opened: %w", err)
	}
	return ed25519.NewKeyFromSeed([]byte(seed)), nil
}

func (n *Node) ensureSSHKey(ctx context.Context) (line string, _ error) {
	if c := n.cluster.View().Cluster(); c.SSHKey != nil {
		return c.AuthorizedKeysLine(), nil
	}
	key, err := v1.NewSSHKey(n.cluster.View().Reader, &n.keys.Keyring, n.cluster.MajorityHasKey)
	if err != nil {
		return "", fmt.Errorf("the leader cannot seal the SSH key for hosts: %w", err)
	}
	err = n.cluster.Do(ctx, func(tx *fsm.Tx) error {
		_, err := control.Operations{}.SetSSHKey(tx, control.SetSSHKeyRequest{Key: key})
		return err
	})
	if err != nil {
		return "", err
	}
	return n.cluster.View().Cluster().AuthorizedKeysLine(), nil
}

func (n *Node) hostProviders() (names []string) {
	for name, provider := range n.outside.compute {
		if _, takesHosts := provider.(providers.HostProber); takesHosts {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

// probeTimeout leaves time for the engine after a slow login.
const probeTimeout = 12 * time.Second

// probeHost implements v1.ProbeHost.
func (n *Node) probeHost(ctx context.Context, h *autoscaling.Host, dryRun bool) error {
	prober, ok := n.outside.compute[h.Provider].(providers.HostProber)
	if !ok {
		return autoscaling.FieldErrorf("parent", "node %s has no provider %q of type docker", n.config.NodeID, h.Provider)
	}
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	found, err := prober.ProbeHost(ctx, providers.Host{ID: h.ID, Added: h.Added}, dryRun)
	if errors.Is(err, context.DeadlineExceeded) {
		err = fmt.Errorf("the engine at %s does not respond: check `docker info` there", h.Added.SSHAddress)
	}
	if err != nil {
		return autoscaling.Errorf(autoscaling.WrongState, "node %s cannot use host %s: %s",
			n.config.NodeID, h.ID, text.Line(err.Error()))
	}
	h.Store = text.Line(found.Store)
	h.Capacity = autoscaling.Resources{CPUMillis: found.Capacity.CPUMillis, MemoryMiB: found.Capacity.MemoryMiB}
	return nil
}

func (n *Node) clusterAccess() providers.ClusterAccess {
	access := providers.ClusterAccess{HasInternalName: true}
	if n.certificates != nil {
		access.Authority = n.certificates.Authorities()
		access.HasInternalName = n.certificates.Own().Leaf.VerifyHostname(providers.InternalName) == nil
	}
	for node := range n.cluster.View().Nodes() {
		at := len(access.Nodes)
		if node.ID == n.config.NodeID {
			at = 0
		}
		addresses := providers.NodeAddresses{GRPC: node.GRPCAddress, HTTP: node.HTTPAddress}
		access.Nodes = slices.Insert(access.Nodes, at, addresses)
	}
	return access
}
