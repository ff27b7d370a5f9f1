package setup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v4"

	pb "github.com/asctl/as/proto/autoscaling/v1"
)

const (
	savePorts       action = "save the setting of private ports"
	installNftables action = "install nftables"
)

const (
	// portsFile has the portsSetting. It is no part of clusterFile, which an older asctl rewrites without what it does not know.
	portsFile = "ports.yaml"
	// portsLoader is the container that loads a host's table.
	portsLoader = "as-private-ports"

	firstPrivatePort = 32768
	lastPrivatePort  = 60999
)

// Ports are the flags about the ports of instances. A nil field was not given.
type Ports struct {
	Private *bool
	// AllowFrom has the networks that may connect to private ports, or only None.
	AllowFrom []string
}

func (p Ports) isGiven() bool { return p.Private != nil || p.AllowFrom != nil }

// portsSetting says who may connect to instances. The zero value is everybody, as in a cluster that is older than portsFile.
type portsSetting struct {
	Private bool     `yaml:"private"`
	Allow   []string `yaml:"allow,omitempty,flow"`
}

func (s portsSetting) equal(other portsSetting) bool {
	return s.Private == other.Private && slices.Equal(s.Allow, other.Allow)
}

// over returns the saved setting with the flags that are given.
func (p Ports) over(setting portsSetting) (portsSetting, error) {
	if p.Private != nil {
		setting.Private = *p.Private
	}
	if p.AllowFrom == nil {
		return setting, nil
	}
	setting.Allow = nil
	if slices.Equal(p.AllowFrom, []string{None}) {
		return setting, nil
	}
	for _, text := range p.AllowFrom {
		network, ok := parseNetwork(text)
		switch {
		case !ok:
			return setting, fmt.Errorf("--allow-from must be networks or addresses, such as 10.0.1.0/24,10.0.0.50, or only %s; not %q",
				None, text)
		case network != network.Masked():
			return setting, fmt.Errorf("--allow-from %s is ambiguous: write %s for that machine, or %s for its whole network",
				text, network.Addr(), network.Masked())
		}
		setting.Allow = append(setting.Allow, network.String())
	}
	if !setting.Private {
		return setting, errors.New("--allow-from needs --private-ports: without it, the ports of instances are open to all")
	}
	return setting, nil
}

// readPorts combines the flags with what the cluster's directory remembers.
func (u *up) readPorts() error {
	saved := portsSetting{Private: u.needsAuthority}
	err := u.dir.readWholeYAML(portsFile, &saved)
	if err != nil {
		return err
	}
	u.ports, err = u.Ports.over(saved)
	_, missing := os.Stat(u.dir.path(portsFile))
	u.portsAreUndecided = missing != nil && !u.needsAuthority
	u.needsPorts = !u.ports.equal(saved) || u.portsAreUndecided && u.Ports.Private != nil
	return err
}

// addPortsKey adds the setting to the provider "containers".
func (u *up) addPortsKey(containers mapping) {
	if !u.ports.Private {
		return
	}
	key := mapping{}
	if len(u.ports.Allow) > 0 {
		key["allow"] = u.ports.Allow
	}
	containers["private-ports"] = key
}

// portsIn returns the setting in a node's file.
func portsIn(settings []byte) portsSetting {
	var file struct {
		Providers struct {
			Compute struct {
				Containers struct {
					PrivatePorts *struct{ Allow []string } `yaml:"private-ports"`
				}
			}
		}
	}
	_ = yaml.Unmarshal(settings, &file) // asserver explains what is wrong when it validates the file
	key := file.Providers.Compute.Containers.PrivatePorts
	if key == nil {
		return portsSetting{}
	}
	return portsSetting{Private: true, Allow: key.Allow}
}

func (n *node) writtenPorts() portsSetting { return portsIn([]byte(n.facts[writtenFile])) }

// wantedPorts returns what a node is to have.
func (u *up) wantedPorts(n *node) portsSetting {
	if n.config.ports.Private {
		return n.config.ports
	}
	return u.ports
}

// checkPortsRecord refuses to change private ports without a flag. The directory may be a colleague's outdated copy, and
// the change would open the databases, or lock out a balancer.
func (u *up) checkPortsRecord(n *node) error {
	written := n.writtenPorts()
	wanted := u.wantedPorts(n)
	isAsked := u.Ports.isGiven() || n.config.hasOwnPorts
	if isAsked || !written.Private || written.equal(wanted) {
		return nil
	}
	return fmt.Errorf("it has --private-ports --allow-from %s, unlike %s: get the current copy of that file, "+
		"or run cluster up with the flags that you want", cmp.Or(strings.Join(written.Allow, ","), None), u.dir.path(portsFile))
}

// offerPorts is confirmPorts, unless nobody has ever decided about the cluster's ports. Then only a person at a terminal
// can close them without a flag, since that could cut an outside balancer off.
func (u *up) offerPorts(ctx context.Context) error {
	if !u.portsAreUndecided || u.Ports.Private != nil || u.nodes[0].config.hasOwnPorts {
		return u.confirmPorts(ctx)
	}
	if !u.WillAsk || len(u.membersOffLine(u.status)) > 0 {
		u.Print("warning: the ports of instances are open to the hosts' network: " +
			"close them with --private-ports, or end this warning with --private-ports=false")
		return nil
	}
	u.Print("\nThe ports of this cluster's instances are open to the hosts' network. Closing them restarts the nodes, " +
		"one at a time. If you decline, this run goes on, and no later one asks.")
	u.needsPorts = true
	u.ports.Private = true
	if declined := u.confirmPorts(ctx); declined != nil {
		u.ports.Private = false
		return ctx.Err()
	}
	return u.compare(ctx)
}

// confirmPorts says what private ports will close, and asks if the cluster runs without them.
func (u *up) confirmPorts(ctx context.Context) error {
	var closing []*node
	for _, n := range u.nodes {
		if u.wantedPorts(n).Private && !n.writtenPorts().Private {
			closing = append(closing, n)
		}
	}
	for _, n := range closing {
		n.warnOfClosingPorts(u.Terminal, n.address.String())
	}
	if !u.exists || !slices.ContainsFunc(closing, func(n *node) bool { return n.installed }) {
		return nil
	}
	u.Print("\nThe TCP ports %d to %d of all hosts, also those of your own programs, and the addresses of instances "+
		"will close to other machines and other namespaces.", firstPrivatePort, lastPrivatePort)
	u.listPublishedPorts(ctx)
	u.Print("Pools, service names and as.internal keep working. %s\n", describeAllowed(u.wantedPorts(closing[0])))
	return u.Confirm(ctx, "Close these ports?")
}

// isPrivatePort reports whether a port, or a part of a range such as 40000-40010, is private.
func isPrivatePort(port string) bool {
	from, to, _ := strings.Cut(port, "-")
	low, _ := strconv.Atoi(from) // 0 is none
	high, _ := strconv.Atoi(cmp.Or(to, from))
	return high >= firstPrivatePort && low <= lastPrivatePort
}

func describeAllowed(s portsSetting) string {
	if len(s.Allow) == 0 {
		return "An outside balancer or Prometheus that connects to instances needs --allow-from."
	}
	return "The ports stay open to " + strings.Join(s.Allow, ", ") + "."
}

// listPublishedPorts prints a line for each group whose containers have published ports.
func (u *up) listPublishedPorts(ctx context.Context) {
	if u.leader == "" {
		return
	}
	instances, err := u.listInstances(ctx, pb.Consistency_LINEARIZABLE)
	if err != nil {
		u.Print("warning: the instances are unknown: %v", err)
	}
	addresses := map[string][]string{}
	for _, i := range instances {
		if "hosts/"+i.Provider != hostsParent {
			continue
		}
		group := shortGroup(i.Name)
		for _, e := range i.Endpoints {
			addresses[group] = append(addresses[group], e.Address)
		}
	}
	const shown = 3
	for _, group := range slices.Sorted(maps.Keys(addresses)) {
		list := addresses[group]
		if len(list) > shown {
			list = append(list[:shown], fmt.Sprintf("and %d more", len(list)-shown))
		}
		u.Print("  group %s: %s", group, strings.Join(list, ", "))
	}
}

// warnOfClosingPorts names the ports in the private range that the owner's programs and containers have at the address.
func (m *machine) warnOfClosingPorts(t Terminal, address string) {
	own := slices.DeleteFunc(m.listening(), func(l listener) bool {
		return slices.Contains([]string{"asserver", "dockerd", "docker-proxy"}, l.program)
	})
	_, login := m.sshServer() // which stays open
	var closing []string
	for _, l := range append(own, m.publishedByOwner()...) {
		isAtAddress := isEverywhere(l.host) || l.host == address
		if isPrivatePort(l.port) && isAtAddress && l.port != login {
			closing = append(closing, fmt.Sprintf("port %s of %s", l.port, l.program))
		}
	}
	slices.Sort(closing)
	for _, port := range slices.Compact(closing) {
		t.Print("warning: %s: private ports also close %s, to instances and to all machines but the hosts and --allow-from",
			m.label, port)
	}
}

// publishedPort matches such as 0.0.0.0:40000->9000/tcp and [::]:40000-40001->9000-9001/tcp.
var publishedPort = regexp.MustCompile(`\[?([\da-f.:]*)\]?:([\d-]+)->[\d-]+/tcp`)

// publishedByOwner returns the ports, or ranges of ports, of the containers that are no instances.
func (m *machine) publishedByOwner() []listener {
	var all []listener
	for _, row := range rows(m.facts["published"], 3) {
		instance, name, ports := row[0], row[1], row[2]
		if instance != "" && name == "as-"+instance {
			continue
		}
		for _, match := range publishedPort.FindAllStringSubmatch(ports, -1) {
			all = append(all, listener{host: match[1], port: match[2], program: "container " + name})
		}
	}
	return all
}

// describePorts says who can connect to instances.
func (u *up) describePorts() {
	inEffect := u.nodes[0].config.ports
	if u.Ports.isGiven() && u.nodes[0].config.hasOwnPorts {
		u.Print("warning: private-ports in %s wins over the flags", u.dir.path(settingsFile))
	}
	switch {
	case !inEffect.Private:
		u.Print("Ports    of instances are open to the hosts' network; to close them, run this again with --private-ports")
	case len(inEffect.Allow) == 0:
		u.Print("Ports    of instances are private; --allow-from admits an outside balancer or Prometheus")
	default:
		u.Print("Ports    of instances are private, and open to %s", strings.Join(inEffect.Allow, ", "))
	}
}

func (m *machine) lacksNftables() bool { return m.facts["nftables"] == "missing" }

// installNftables only warns of a failure, since the host runs its containers without the package.
func (m *machine) installNftables(ctx context.Context, t Terminal) error {
	err := m.run(ctx, t, script{name: "install-nftables"})
	if err != nil && ctx.Err() == nil {
		t.Print("warning: %s: without nftables, the ports of its instances cannot be private: %v", m.label, err)
	}
	return ctx.Err()
}
