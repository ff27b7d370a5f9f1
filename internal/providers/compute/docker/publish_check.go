package docker

import (
	"context"
	"errors"
	"net/netip"
	"regexp"

	"github.com/containerd/errdefs"
	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/api/types/network"
	"github.com/moby/moby/client"

	"github.com/asctl/as/internal/providers"
)

const portCheckName = "as-port-check"

// firewallFault matches the failures of Docker's firewall, which engines report only as text.
var firewallFault = regexp.MustCompile(`(?i)iptables|nftables|\bnft\b|firewalld`)

// CheckPublishing implements providers.HostKeeper.
func (p *Provider) CheckPublishing(ctx context.Context, host string) error {
	return p.change(host, func(e *engine) error { return e.checkPublishing(ctx) })
}

// checkPublishing returns ErrCannotPublish if the host's firewall keeps Docker from publishing ports, and another error if
// the engine does not answer. Any other failure of the check passes, or an engine that refuses the test container would
// block every deploy.
func (e *engine) checkPublishing(ctx context.Context) error {
	if !e.address.IsValid() { // the host publishes nothing
		return nil
	}
	_, err, _ := e.probes.Do(portCheckName, func() (any, error) { return nil, e.tryPublishing(ctx) })
	switch {
	case err == nil:
		return nil
	case errors.Is(err, providers.ErrCannotPublish):
		return err
	case errdefs.IsCanceled(err), errdefs.IsDeadlineExceeded(err), errdefs.IsUnavailable(err), client.IsErrConnectionFailed(err):
		return e.failed(err, "check that it can publish ports")
	}
	return nil
}

// tryPublishing starts a container with a published port. Only a failure of the firewall counts: another one, as of a
// network without free addresses, says nothing about the host's other containers.
//
// The port is on loopback, so that nobody reaches it, and a wrong address in the settings does not count.
func (e *engine) tryPublishing(ctx context.Context) error {
	if _, err := e.measure(ctx); err != nil {
		return err
	}
	known, err := e.networksWith(ctx, e.network)
	if err != nil {
		return err
	}
	exits := program(e.knownFacts().architecture, 1)
	if exits == nil || !publishes(known.find(e.network)) {
		return nil
	}
	image := probeImage{e, portCheckName}
	defer image.unload(ctx)
	if err := image.load(ctx, exits); err != nil {
		return err
	}
	ports := network.PortMap{network.MustParsePort("9/tcp"): {{HostIP: netip.MustParseAddr("127.0.0.1")}}}
	failure := image.start(ctx, container.HostConfig{NetworkMode: container.NetworkMode(e.network), PortBindings: ports})
	if !errdefs.IsInternal(failure) || !firewallFault.MatchString(failure.Error()) {
		return failure
	}
	cannot := providers.Errorf(providers.Failed, "%w", failure)
	cannot.Err = providers.ErrCannotPublish
	return cannot
}

// blamePublishing returns the error of checkPublishing in place of that of a start, if no container could have started.
func (e *engine) blamePublishing(ctx context.Context, err error) error {
	if !errdefs.IsInternal(err) {
		return err
	}
	if cause := e.checkPublishing(ctx); errors.Is(cause, providers.ErrCannotPublish) {
		return cause
	}
	return err
}
