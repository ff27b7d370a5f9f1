package docker

import (
	"context"
	"net"
	"net/netip"
	"slices"
	"strings"

	"github.com/containerd/errdefs"
	"github.com/moby/moby/client"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/providers"
)

// authorityFile has the certificates that verify the nodes.
const authorityFile = ".as/ca.pem"

// clusterView is the cluster as the containers of one host reach it.
type clusterView struct {
	internal  []netip.Addr // of providers.InternalName
	addr, url string       // of gRPC and REST; "": no node can be reached
	authority string
	// onRequest withholds the variables that asctl reads until a container names authorityFile. Hosts from the
	// settings may run a released asctl, in which they would override the context and the host's authorities.
	onRequest bool
}

func (e *engine) cluster() (v clusterView) {
	if e.node.ClusterAccess == nil {
		return v
	}
	access := e.node.ClusterAccess()
	var nodes []providers.NodeAddresses
	for _, n := range access.Nodes {
		switch {
		case isLocal(n.GRPC):
		case e.address.IsValid() && ipOf(n.GRPC) == e.address:
			nodes = slices.Insert(nodes, 0, n)
		default:
			nodes = append(nodes, n)
		}
	}
	var grpc, http []string
	for _, n := range nodes {
		grpc = append(grpc, n.GRPC)
		if !isLocal(n.HTTP) {
			http = append(http, n.HTTP)
		}
		if ip := ipOf(n.GRPC); e.added && autoscaling.IsPrivateAddress(ip) {
			v.internal = append(v.internal, ip)
		}
	}
	v.addr, v.authority, v.onRequest = strings.Join(grpc, ","), access.Authority, !e.added
	if len(http) == 0 {
		return v
	}
	scheme, address := "http://", http[0]
	if access.Authority != "" {
		scheme = "https://"
	}
	if access.HasInternalName && slices.Contains(v.internal, ipOf(address)) { // clients try each of its addresses
		_, port, _ := net.SplitHostPort(address)
		address = net.JoinHostPort(providers.InternalName, port)
	}
	v.url = scheme + address
	return v
}

// ipOf returns the zero value if HOST:PORT has a name.
func ipOf(address string) netip.Addr {
	parsed, _ := netip.ParseAddrPort(address)
	return parsed.Addr()
}

// isLocal reports whether a container would reach itself at HOST:PORT.
func isLocal(address string) bool {
	host, _, _ := net.SplitHostPort(address)
	return host == "" || host == "localhost" || ipOf(address).IsLoopback() || ipOf(address).IsUnspecified()
}

// addCluster tells a new container where the nodes are. What its configuration or its image sets wins.
func (e *engine) addCluster(ctx context.Context, c client.ContainerCreateOptions, spec providers.MachineSpec) error {
	v := e.cluster()
	if !anyHasPrefix(c.HostConfig.ExtraHosts, providers.InternalName+":") {
		for _, ip := range v.internal {
			c.HostConfig.ExtraHosts = append(c.HostConfig.ExtraHosts, providers.InternalName+":"+ip.String())
		}
	}
	if spec.Token == "" || v.addr == "" {
		return nil
	}
	image, err := e.client().ImageInspect(ctx, spec.Image)
	if err != nil && !errdefs.IsNotFound(err) { // the creation reports that
		return e.failed(err, "look for image %s", spec.Image)
	}
	own := c.Config.Env
	if image.Config != nil {
		own = slices.Concat(own, image.Config.Env)
	}
	c.Config.Env = append(c.Config.Env, v.variables(own)...)
	return nil
}

// clientVariables show that a container has set up its asctl itself.
var clientVariables = []string{"AS_ADDR", "AS_CONTEXT", "AS_TOKEN", "AS_CLIENT_CERT", "AS_TLS_SERVER_NAME"}

// variables returns what a container gets beside its own variables.
func (v clusterView) variables(own []string) (list []string) {
	add := func(name, value string) {
		if value != "" && !anyHasPrefix(own, name+"=") {
			list = append(list, name+"="+value)
		}
	}
	add("AS_URL", v.url)
	if v.onRequest && !slices.Contains(own, "AS_CACERT=/"+authorityFile) {
		return list
	}
	if slices.ContainsFunc(clientVariables, func(name string) bool { return anyHasPrefix(own, name+"=") }) {
		return list // its asctl may call a cluster with another authority, or with none
	}
	add("AS_ADDR", v.addr)
	add("AS_DEFAULT_ADDR", v.addr) // tells asctl that no user chose AS_ADDR, so that a context wins
	if v.authority != "" {
		add("AS_CACERT", "/"+authorityFile)
	}
	return list
}

func anyHasPrefix(list []string, prefix string) bool {
	return slices.ContainsFunc(list, func(s string) bool { return strings.HasPrefix(s, prefix) })
}
