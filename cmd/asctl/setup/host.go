package setup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"net/netip"
	"path"
	"slices"
	"strings"
	"time"

	"google.golang.org/grpc"

	"github.com/asctl/as/cmd/asctl/client"
	"github.com/asctl/as/internal/autoscaling"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// hostTimeout is the time that a host has to become READY. It outlasts the nodes' backoff after failed logins.
const hostTimeout = 90 * time.Second

// AddHost prepares a machine, and adds it as a Docker host. What the request leaves out comes from the machine. A dry run
// returns the host that would be added.
func AddHost(ctx context.Context, t Terminal, conn grpc.ClientConnInterface, target string, r *pb.CreateHostRequest) (*pb.Host, error) {
	m, err := loginFunc(loginBySSH).open(ctx, target)
	if err != nil {
		return nil, err
	}
	defer m.shell.close()
	host, err := m.add(ctx, t, conn, r)
	if err == nil {
		m.warnAboutEngine(t)
	}
	return host, err
}

// add is AddHost after the login.
func (m *machine) add(ctx context.Context, t Terminal, conn grpc.ClientConnInterface, r *pb.CreateHostRequest) (*pb.Host, error) {
	api := pb.NewHostServiceClient(conn)
	key, err := api.EnsureHostSshKey(ctx, &pb.EnsureHostSshKeyRequest{})
	if err != nil {
		return nil, err
	}
	if r.Parent, err = chooseProvider(r.Parent, key.Providers); err != nil {
		return nil, err
	}
	status, err := pb.NewClusterServiceClient(conn).GetClusterStatus(ctx, &pb.GetClusterStatusRequest{})
	if err != nil {
		return nil, err
	}
	hosts, err := listHosts(ctx, api, r.Parent)
	if err != nil {
		return nil, err
	}
	peer, _, _ := net.SplitHostPort(member(status, status.Leader).GetRaftAddress())
	if err := m.inspect(ctx, t, peer); err != nil {
		return nil, failedAt(m.label, checkHost, err)
	}
	m.warnOfIsolatedNode(t, peer)
	if err := cmp.Or(m.checkOwner(key.PublicKey), m.complete(r), m.checkAgainst(hosts, r)); err != nil {
		return nil, failedAt(m.label, checkHost, err)
	}
	if slices.ContainsFunc(hosts, (*pb.Host).GetPrivatePorts) {
		m.warnOfClosingPorts(t, r.Host.Address)
	}
	for _, what := range m.engineSteps() {
		if err := t.take(m.label, what, func() error { return m.takeEngineStep(ctx, t, what) }); err != nil {
			return nil, err
		}
	}
	if m.lacksNftables() { // whether or not the ports are private yet, since no later command comes to this host
		if err := t.take(m.label, installNftables, func() error { return m.installNftables(ctx, t) }); err != nil {
			return nil, err
		}
	}
	host := &pb.Host{Name: r.Parent + "/" + r.HostId}
	err = t.take(m.label, addHost, func() (err error) {
		host, err = m.join(ctx, t, api, r)
		return err
	})
	return host, err
}

// chooseProvider returns the parent of a new host. given may be empty.
func chooseProvider(given string, docker []string) (string, error) {
	switch {
	case len(docker) == 0:
		return "", errors.New("the nodes have no provider of type docker: add `containers: {type: docker}` to providers.compute")
	case given == "" && len(docker) == 1:
		return "hosts/" + docker[0], nil
	case !slices.Contains(docker, path.Base(given)):
		return "", fmt.Errorf("--provider must be one of %s", strings.Join(docker, ", "))
	}
	return given, nil
}

func listHosts(ctx context.Context, api pb.HostServiceClient, parent string) (all []*pb.Host, err error) {
	request := &pb.ListHostsRequest{Parent: parent, PageSize: 1000}
	for {
		page, err := api.ListHosts(ctx, request)
		all = append(all, page.GetHosts()...)
		if request.PageToken = page.GetNextPageToken(); request.PageToken == "" {
			return all, err
		}
	}
}

// complete adds the machine's name, address and SSH server to a request.
func (m *machine) complete(r *pb.CreateHostRequest) error {
	r.HostId = cmp.Or(r.HostId, m.ownID())
	address, err := netip.ParseAddr(cmp.Or(r.Host.Address, m.facts["source"]))
	own := m.addresses()
	switch {
	case r.Host.Address == "" && !address.IsGlobalUnicast():
		return fmt.Errorf("it has no route to the nodes' addresses: choose one of its own, %v, with --address", own)
	case err != nil || !slices.Contains(own, address):
		return fmt.Errorf("--address must be one of its own addresses, %v", own)
	case !autoscaling.IsPrivateAddress(address) && !r.AllowPublicAddress:
		return publicAddressError(address)
	}
	_, port := m.sshServer()
	r.Host.Address = address.String()
	r.Host.Ssh = &pb.Host_Ssh{Address: net.JoinHostPort(r.Host.Address, port), User: engineUser, HostKey: m.hostKey()}
	return nil
}

// checkAgainst returns an error if the request collides with one of the cluster's hosts.
func (m *machine) checkAgainst(hosts []*pb.Host, r *pb.CreateHostRequest) error {
	for _, h := range hosts {
		sameName, sameAddress := path.Base(h.Name) == r.HostId, h.Address == r.Host.Address
		switch {
		case sameAddress && !sameName:
			return fmt.Errorf("it is the host %s already; if it was installed anew, add --name %[1]s --replace", path.Base(h.Name))
		case !sameName || r.Replace:
		case !sameAddress:
			return fmt.Errorf("another host has the name %s: choose one with --name, or add --replace if that host is gone", r.HostId)
		case !m.isPinnedIn(h):
			return fmt.Errorf("its host key is not the one that is pinned for %s; if it was installed anew, add --replace", r.HostId)
		case changesSettings(h, r.Host):
			return fmt.Errorf("it is the host %s already, with another zone or other labels: see asctl host update, or add --replace", r.HostId)
		}
	}
	return nil
}

func changesSettings(h, given *pb.Host) bool {
	otherLabels := len(given.Labels) > 0 && !maps.Equal(given.Labels, h.Labels)
	return otherLabels || cmp.Or(given.Zone, h.Zone) != h.Zone
}

func (m *machine) isPinnedIn(h *pb.Host) bool {
	return slices.Contains(m.hostKeys(), h.GetSsh().GetHostKey())
}

// join admits the cluster's key, creates the host unless it exists, and waits until it is READY. sshd does not tell the
// nodes why it refuses them, so an error has what its log says.
func (m *machine) join(ctx context.Context, t Terminal, api pb.HostServiceClient, r *pb.CreateHostRequest) (*pb.Host, error) {
	start := time.Now()
	host, err := m.tryToJoin(ctx, t, api, r)
	if err == nil {
		return host, nil
	}
	seconds := fmt.Sprint(int(time.Since(start).Seconds()) + 1)
	found, _ := m.shell.run(ctx, script{name: "refusals", variables: map[string]string{"seconds": seconds}})
	if found["refusals"] == "" {
		return host, err
	}
	return host, fmt.Errorf("%w\nthe log of sshd there says:\n%s", err, found["refusals"])
}

func (m *machine) tryToJoin(ctx context.Context, t Terminal, api pb.HostServiceClient, r *pb.CreateHostRequest) (*pb.Host, error) {
	key, err := api.EnsureHostSshKey(ctx, &pb.EnsureHostSshKeyRequest{})
	if err != nil {
		return nil, err
	}
	line := map[string]string{"line": key.AuthorizedKeysLine}
	if err := m.run(ctx, t, script{name: "authorize", variables: line}); err != nil {
		return nil, err
	}
	get := &pb.GetHostRequest{Name: r.Parent + "/" + r.HostId}
	host, err := api.GetHost(ctx, get)
	if r.Replace || client.Reason(err) == "NOT_FOUND" {
		_, err = api.CreateHost(ctx, r)
		refused := err != nil && !errors.As(err, new(*client.Unavailable))
		if refused && !m.admits(key.PublicKey) {
			_ = m.run(ctx, t, script{name: "revoke", variables: line}) // the refusal matters more
		}
	}
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, hostTimeout)
	defer cancel()
	err = t.await(ctx, m.label, func() (err error) {
		if host, err = api.GetHost(ctx, get); err == nil && host.State != pb.Host_READY {
			return fmt.Errorf("the host is %s: %s", host.State, host.Problem)
		}
		return err
	})
	return host, err
}
