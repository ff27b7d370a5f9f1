package setup

import (
	"fmt"
	"maps"
	"net"
	"slices"
	"strings"

	"github.com/asctl/as/cmd/asctl/contexts"
)

// checkContext returns an error if the context of the cluster's name belongs to another cluster.
func (u *up) checkContext() error {
	context, exists := u.Contexts.Contexts[u.Name]
	trusted := bundleIn(context["ca-cert"]) // without the file, its path decides
	isOurs := context["ca-cert"] == u.dir.path(authorityFile) || u.authorities.known().Overlaps(trusted)
	if exists && !isOurs {
		return fmt.Errorf("the context %s is that of another cluster: delete it, or choose another --name", u.Name)
	}
	return nil
}

// nodeNames returns the names by which asctl reaches the nodes, by id. Members that are not on the line keep theirs.
func (u *up) nodeNames() map[string]string {
	names := map[string]string{}
	for id, name := range u.savedNames {
		if u.status == nil || member(u.status, id) != nil {
			names[id] = name
		}
	}
	for _, n := range u.nodes {
		names[n.id] = n.name()
	}
	return names
}

func (u *up) contextDiffers() bool {
	return u.Contexts.Contexts[u.Name] == nil || !maps.Equal(u.savedNames, u.nodeNames())
}

// saveContext saves the nodes' addresses. A new context becomes the current one.
func (u *up) saveContext() error {
	names := u.nodeNames()
	var addresses []string
	for _, id := range slices.Sorted(maps.Keys(names)) {
		addresses = append(addresses, net.JoinHostPort(names[id], grpcPort))
	}
	if u.Contexts.Contexts[u.Name] == nil {
		files := u.dir.adminFiles()
		u.Contexts.Current = u.Name
		u.Contexts.Contexts[u.Name] = contexts.Context{"ca-cert": files.Authority, "client-cert": files.Certificate, "client-key": files.Key}
	}
	u.Contexts.Contexts[u.Name]["addr"] = strings.Join(addresses, ",")
	if err := u.Contexts.Write(); err != nil {
		return err
	}
	return u.dir.writeYAML(nodesFile, names)
}
