package docker

import (
	"context"
	"errors"
	"net"
	"time"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/hostinit"
)

// HostUserData implements providers.HostJoiner.
func (p *Provider) HostUserData(ctx context.Context, instance, own string) (string, error) {
	line, err := p.added.EnsureSSHKey(ctx)
	if err != nil {
		return "", err
	}
	key, err := p.added.SSHKey()
	if err != nil {
		return "", err
	}
	return hostinit.Boothook{Instance: instance, Line: line, Proof: hostinit.Proof(key, instance)}.UserData(own)
}

// JoinHost implements providers.HostJoiner. Once logged in, it waits for the proof until ctx ends, which saves logins.
func (p *Provider) JoinHost(ctx context.Context, h *providers.Host, cluster string) (none providers.Listing, _ error) {
	key, err := p.added.SSHKey()
	if err != nil {
		return none, err
	}
	h.Added.SSHAddress, h.Added.User = net.JoinHostPort(h.Added.Address, "22"), hostinit.User
	e := p.added.open(*h, func() bool { return true })
	e.tunnel.PinsFirstKey = true
	defer e.tunnel.Close()
	for { // ends with ctx
		err := e.checkProof(ctx, hostinit.Proof(key, h.ID))
		if h.Added.HostKey = e.tunnel.HostKey(); err == nil {
			return e.list(ctx, cluster)
		}
		if h.Added.HostKey == "" || errors.Is(err, providers.ErrBootFailed) || providers.Pause(ctx, time.Second) != nil {
			return none, err
		}
	}
}

// checkProof reads the volume that hostinit's script "join" creates.
func (e *engine) checkProof(ctx context.Context, proof string) error {
	labels, err := e.volumeLabels(ctx, "as-join")
	if err != nil || labels["as.proof"] == proof {
		return err
	}
	if why, failed := labels["as.failure"]; failed && labels["as.host"] == e.host {
		return providers.Errorf(providers.InvalidConfiguration, "%w: %s", providers.ErrBootFailed, why)
	}
	return providers.Errorf(providers.Unavailable, "cloud-init has not finished at %s, or another machine has that "+
		"address: see `cloud-init status` and `journalctl -u as-join` there", e.address)
}
