package setup

import (
	"fmt"
	"maps"
	"net"
	"net/netip"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"

	"github.com/asctl/as/deploy"
	"github.com/asctl/as/internal/autoscaling"
)

const (
	grpcPort     = "7400"
	httpPort     = "7480"
	raftPort     = "7490"
	internalPort = "7500"

	// hostsParent names the provider that the nodes are hosts of.
	hostsParent = "hosts/containers"

	// writtenFile is a copy of a node's file, by which an edit on the host is found.
	writtenFile = "written.yaml"
	configHead  = "# Written by \"asctl cluster up\". Your own settings belong in asserver.yaml of the cluster's directory.\n"
)

func endpoint(a netip.Addr, port string) string { return net.JoinHostPort(a.String(), port) }

// nodeConfig is what a node is to have in /etc/as, without its certificate.
type nodeConfig struct {
	files map[string][]byte
	// fingerprint changes with all that takes a restart. The way into the cluster does not: a node with data ignores it.
	fingerprint string
	// listeners are the addresses on which the node listens.
	listeners []string
	web       webPool
	// hasOwnPorts reports that ports comes from the user's own settings.
	ports       portsSetting
	hasOwnPorts bool
}

// configure returns the configuration of a node.
func (u *up) configure(n *node) (nodeConfig, error) {
	files, err := u.dir.shared()
	if err != nil {
		return nodeConfig{}, err
	}
	own, err := (&settingsReader{dir: u.dir, address: n.address, files: files}).read()
	if err != nil {
		return nodeConfig{}, fmt.Errorf("%s: %w", u.dir.path(settingsFile), err)
	}
	containers := mapping{"type": "docker"}
	if u.hostLostAfter != "" {
		containers["host-lost-after"] = u.hostLostAfter
	}
	u.addPortsKey(containers)
	settings := mapping{
		"node-id": n.id, "cluster-name": u.Name, "data-dir": "/var/lib/as",
		"grpc-addr": ":" + grpcPort, "advertise-grpc-addr": endpoint(n.address, grpcPort),
		"http-addr": ":" + httpPort, "advertise-http-addr": endpoint(n.address, httpPort),
		"raft-addr":     endpoint(n.address, raftPort),
		"tls-cert-file": "node.pem", "tls-key-file": "node-key.pem", "tls-ca-file": authorityFile,
		"master-key":       mapping{"file": masterKeyFile},
		"backup-directory": "/var/lib/as/backup", "audit-file": "/var/log/as/audit.jsonl",
		"providers": mapping{
			"compute":  mapping{"containers": containers},
			"balancer": mapping{"edge": mapping{"type": "builtin", "pools": u.pools(n, files)}},
		},
	}
	if names := slices.DeleteFunc(u.namesOf(n), func(name string) bool { return net.ParseIP(name) != nil }); len(names) > 0 {
		settings["http-hosts"] = strings.Join(names, ",")
	}
	repositoryFiles := u.repository.addKeys(settings)
	ownText, err := yaml.Marshal(own)
	if err != nil {
		return nodeConfig{}, err
	}
	merge(settings, own)
	text, err := yaml.Marshal(settings)
	if err != nil {
		return nodeConfig{}, err
	}
	saved := files[authorityFile]
	files[authorityFile] = u.authorities.fileAtStart(saved)
	fingerprint := checksum(fmt.Appendf(nil, "%s %q %q %q", n.binary.checksum, deploy.Unit, text, files))
	files[authorityFile] = u.authorities.file(saved)
	maps.Copy(files, repositoryFiles) // a node reads them at each use, so they take no restart
	files[settingsFile] = fmt.Appendf(nil, "%s%s%s\n", configHead, text, u.membership(n))
	files[writtenFile] = files[settingsFile]
	return nodeConfig{
		files: files, fingerprint: fingerprint, listeners: listeners(settings), web: readWebPool(text),
		ports: portsIn(text), hasOwnPorts: portsIn(ownText).Private,
	}, nil
}

func readWebPool(settings []byte) webPool {
	var file struct {
		Providers struct {
			Balancer struct {
				Edge struct{ Pools struct{ Web webPool } }
			}
		}
	}
	_ = yaml.Unmarshal(settings, &file) // asserver explains what is wrong when it validates the file
	return file.Providers.Balancer.Edge.Pools.Web
}

// pools returns the pools of the balancer "edge", and adds the file that they name.
func (u *up) pools(n *node, files map[string][]byte) mapping {
	tls, acme := mapping{}, mapping{"email": u.ACME.Email}
	if u.ACME.Email != "" {
		tls["acme"] = acme
	}
	if u.ACME.Directory != "" {
		acme["directory"] = u.ACME.Directory
	}
	if u.ACME.CA != "" {
		acme["ca-file"], files["acme-ca.pem"] = "acme-ca.pem", []byte(u.ACME.CA)
	}
	web := mapping{"mode": "http", "listen": ":443", "redirect-from": ":80", "tls": tls}
	u.addDoorKeys(web)
	pools := mapping{"web": web}
	switch {
	case autoscaling.IsPrivateAddress(n.address):
		pools["internal"] = mapping{"mode": "http", "listen": endpoint(n.address, internalPort)}
	case slices.ContainsFunc(slices.Collect(maps.Values(u.members)), autoscaling.IsPrivateAddress):
		pools["internal"] = mapping{"mode": "http", "listen": "127.0.0.1:" + internalPort} // all nodes need the same pools
	}
	return pools
}

// membership returns the line that says what the node does without data. Once a cluster of several nodes exists, that is to
// join it, and never to bootstrap another one.
func (u *up) membership(n *node) string {
	var all, others []string
	for _, id := range slices.Sorted(maps.Keys(u.members)) {
		all = append(all, id+"="+endpoint(u.members[id], raftPort))
		if id != n.id {
			others = append(others, endpoint(u.members[id], grpcPort))
		}
	}
	if u.exists && others != nil {
		return fmt.Sprintf("join: %q", strings.Join(others, ","))
	}
	return fmt.Sprintf("initial-cluster: %q", strings.Join(all, ","))
}

var listenerKeys = []string{"grpc-addr", "http-addr", "raft-addr", "pprof-addr", "listen", "redirect-from"}

func listeners(settings mapping) (addresses []string) {
	for key, value := range settings {
		if own, ok := value.(*yaml.Node); ok {
			value = own.Value
		}
		if inner, ok := value.(mapping); ok {
			addresses = append(addresses, listeners(inner)...)
		} else if slices.Contains(listenerKeys, key) {
			addresses = append(addresses, fmt.Sprint(value))
		}
	}
	return addresses
}
