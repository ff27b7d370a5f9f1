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
	"path/filepath"
	"slices"
	"strings"

	"github.com/asctl/as/cmd/asctl/client"
	"github.com/asctl/as/internal/trust/pki"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// This file has what "replace-host" and "down" share. Both start from a cluster that exists, where "up" starts from hosts.

const (
	removeNode action = "remove the node from the cluster"
	removeHost action = "remove the host from the cluster"
)

var errRunAgain = errors.New("to continue, run the same command again")

// openDirectory reads the directory of a cluster that "up" has created.
func (u *up) openDirectory() (err error) {
	if u.Contexts.Directory() == "" {
		return errors.New("the cluster has no directory: HOME is not set")
	}
	u.dir = directory(filepath.Join(u.Contexts.Directory(), "clusters", u.Name))
	err = u.readAuthorities()
	switch {
	case err != nil:
		return err
	case u.needsAuthority:
		return fmt.Errorf("%s does not exist: give the --name that \"cluster up\" had, or copy the cluster's directory "+
			"from the computer that ran it", u.dir.path(authorityFile))
	}
	return cmp.Or(u.dir.readYAML(nodesFile, &u.savedNames), u.checkContext())
}

// askNodes connects to the saved nodes and to further ones, and returns the status from the one that knows most.
func (u *up) askNodes(ctx context.Context, further ...string) (*pb.ClusterStatus, error) {
	var addresses []string
	for _, name := range append(slices.Sorted(maps.Values(u.savedNames)), further...) {
		address := net.JoinHostPort(name, grpcPort)
		if !slices.Contains(addresses, address) {
			addresses = append(addresses, address)
		}
	}
	if addresses == nil {
		return nil, fmt.Errorf("%s names no node", u.dir.path(nodesFile))
	}
	u.disconnect()
	var err error
	u.conn, err = u.connect(u.dir.adminFiles(), addresses)
	if err != nil {
		return nil, err
	}
	var best *pb.ClusterStatus
	for range addresses {
		status, err := pb.NewClusterServiceClient(u.conn).GetClusterStatus(ctx, &pb.GetClusterStatusRequest{})
		if err != nil || status.Leader != "" {
			return status, err
		}
		if status.ClusterId != "" {
			best = status
		}
		u.conn.Next()
	}
	if best == nil {
		return nil, errors.New("the nodes that respond are in no cluster")
	}
	return best, nil
}

// inspectInstallation collects the facts of a host, without the checks that only an installation needs.
func (n *node) inspectInstallation(ctx context.Context, t Terminal, known pki.Bundle) error {
	for _, name := range []string{"inspect-host", "inspect-node", "inspect-network"} {
		if err := n.run(ctx, t, script{name: name, variables: map[string]string{"peer": ""}}); err != nil {
			return err
		}
	}
	n.installed = known.Overlaps(n.trusted())
	if n.installed {
		n.readIdentity()
	}
	return n.checkLogin()
}

// dropNode removes a node unless it is gone, and waits until it no longer counts for the majority.
func (u *up) dropNode(ctx context.Context, place, id string) error {
	api := pb.NewClusterServiceClient(u.conn)
	_, err := api.RemoveNode(ctx, &pb.RemoveNodeRequest{NodeId: id})
	if err != nil && !isNotFound(err) {
		return err
	}
	return u.await(ctx, place, func() error {
		status, err := api.GetClusterStatus(ctx, &pb.GetClusterStatusRequest{})
		if member(status, id) != nil {
			return errors.New("it is still a member; see asctl cluster status")
		}
		return err
	})
}

// startHostRemoval drains a host unless it is gone. The cluster deletes the record once the host is empty.
func (u *up) startHostRemoval(ctx context.Context, h *pb.Host) error {
	_, err := pb.NewHostServiceClient(u.conn).DeleteHost(ctx, &pb.DeleteHostRequest{Name: h.Name})
	if isNotFound(err) {
		return nil
	}
	return err
}

func (u *up) awaitHostRemoval(ctx context.Context, place string, h *pb.Host) error {
	var cancelled error
	err := u.await(ctx, place, func() error {
		now, err := pb.NewHostServiceClient(u.conn).GetHost(ctx, &pb.GetHostRequest{Name: h.Name})
		switch {
		case isNotFound(err):
			return nil
		case err != nil:
			return err
		case !now.Drain.GetRemove():
			cancelled = errors.New("someone has cancelled its drain")
			return nil
		}
		left := fmt.Sprintf("instances left: %d", now.Allocated.GetInstances())
		return errors.New(strings.Join(append([]string{left}, now.Drain.Blockers...), "; "))
	})
	return cmp.Or(err, cancelled)
}

func isNotFound(err error) bool { return client.Reason(err) == "NOT_FOUND" }

// allPages returns the items of all pages of a list. read gets a page's token.
func allPages[Page interface{ GetNextPageToken() string }, Item any](
	read func(token string) (Page, error), items func(Page) []Item,
) ([]Item, error) {
	var all []Item
	for token := ""; ; { // ends with the last page
		page, err := read(token)
		if err != nil {
			return nil, err
		}
		all = append(all, items(page)...)
		token = page.GetNextPageToken()
		if token == "" {
			return all, nil
		}
	}
}

const (
	allNamespaces = "namespaces/-"
	largestPage   = 1000
)

func (u *up) listGroups(ctx context.Context, consistency pb.Consistency) ([]*pb.Group, error) {
	return allPages(func(token string) (*pb.ListGroupsResponse, error) {
		return pb.NewGroupServiceClient(u.conn).ListGroups(ctx, &pb.ListGroupsRequest{
			Parent: allNamespaces, PageSize: largestPage, PageToken: token, Consistency: consistency,
		})
	}, (*pb.ListGroupsResponse).GetGroups)
}

func (u *up) listInstances(ctx context.Context, consistency pb.Consistency) ([]*pb.Instance, error) {
	return allPages(func(token string) (*pb.ListInstancesResponse, error) {
		return pb.NewInstanceServiceClient(u.conn).ListInstances(ctx, &pb.ListInstancesRequest{
			Parent: allNamespaces + "/groups/-", PageSize: largestPage, PageToken: token, Consistency: consistency,
		})
	}, (*pb.ListInstancesResponse).GetInstances)
}

// heldVolume is a volume that keeps an exclusive group on a host.
type heldVolume struct {
	name string
	// group is the full name.
	group string
}

func (v heldVolume) String() string {
	return fmt.Sprintf("volume %s of group %s", v.name, shortGroup(v.group))
}

// shortGroup returns the group in the full name of a group or an instance, with its namespace unless that is the default.
func shortGroup(name string) string {
	parts := strings.Split(name, "/") // namespaces/NAMESPACE/groups/GROUP
	if len(parts) < 4 {
		return name
	}
	return strings.TrimPrefix(parts[1]+"/"+parts[3], "default/")
}

func volumesHeldOn(host string, groups []*pb.Group) []heldVolume {
	var held []heldVolume
	for _, g := range groups {
		for _, name := range slices.Sorted(maps.Keys(g.VolumeHosts)) {
			if g.VolumeHosts[name] == host {
				held = append(held, heldVolume{name: name, group: g.Name})
			}
		}
	}
	return held
}

func hostID(h *pb.Host) string { return path.Base(h.GetName()) }

// shortHost returns PROVIDER/HOST.
func shortHost(h *pb.Host) string { return strings.TrimPrefix(h.GetName(), "hosts/") }

// first returns the first item that matches, or nil.
func first[T any](items []*T, matches func(*T) bool) *T {
	if at := slices.IndexFunc(items, matches); at >= 0 {
		return items[at]
	}
	return nil
}

func memberAddress(m *pb.ClusterStatus_Node) string {
	address, _, _ := net.SplitHostPort(m.GetRaftAddress()) // no member has no address
	return address
}

func isHealthy(m *pb.ClusterStatus_Node) bool { return m.GetHealth() == pb.ClusterStatus_Node_HEALTHY }

func (m *machine) hasAddress(address string) bool {
	parsed, _ := netip.ParseAddr(address) // no machine has the zero value
	return slices.Contains(m.addresses(), parsed)
}

// isHost reports whether the record is that of this machine. The address alone may be in use in another network, too.
func (m *machine) isHost(h *pb.Host) bool {
	return h.GetSsh() != nil && m.hasAddress(h.Address) && m.isPinnedIn(h)
}
