package setup

import (
	"cmp"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"time"
)

// None is the value that turns a remembered flag off.
const None = "none"

// FrontDoor is how visitors reach the nodes. A zero field was never given.
type FrontDoor struct {
	// VirtualIP is the address that keepalived moves between the nodes, or None.
	VirtualIP string `yaml:"virtual-ip,omitempty"`
	// Behind has the networks of the proxies in front of the nodes, or only None.
	Behind []string `yaml:"behind,omitempty,flow"`
	// ProxyProtocol reports that these proxies send a PROXY header.
	ProxyProtocol *bool `yaml:"proxy-protocol,omitempty"`
}

// record is the content of clusterFile. A cluster that is older than a field lacks it, and so keeps its behavior.
type record struct {
	HostLostAfter string `yaml:"host-lost-after,omitempty"`
	FrontDoor     `yaml:",inline"`
}

// newClusterRecord returns what a cluster gets when its directory is created.
func newClusterRecord() record {
	return record{HostLostAfter: "60s", FrontDoor: FrontDoor{Behind: []string{None}}}
}

const (
	readyPath = "/_as/ready"
	// keepalivedDelay outlasts two failed checks of keepalived, and the move of the address.
	keepalivedDelay = 5 * time.Second
	// balancerDelay outlasts three checks of a balancer that checks every 5 s.
	balancerDelay = 20 * time.Second
)

// over returns the settings that are given, and the saved ones for the others.
func (d FrontDoor) over(saved FrontDoor) FrontDoor {
	if slices.Contains(d.Behind, None) {
		saved.ProxyProtocol = nil
	}
	if d.Behind == nil {
		d.Behind = saved.Behind
	}
	d.VirtualIP = cmp.Or(d.VirtualIP, saved.VirtualIP)
	d.ProxyProtocol = cmp.Or(d.ProxyProtocol, saved.ProxyProtocol)
	return d
}

func (d FrontDoor) check() error {
	for _, text := range d.proxies() {
		if _, ok := parseNetwork(text); !ok {
			return fmt.Errorf("--behind must be networks or addresses, such as 10.0.0.0/28,10.0.1.2, or only %s; not %q",
				None, text)
		}
	}
	if d.hasProxyProtocol() && len(d.proxies()) == 0 {
		return errors.New("--proxy-protocol needs --behind, with the addresses of the balancer that sends it")
	}
	isOff := d.VirtualIP == "" || d.VirtualIP == None
	if !isOff && !d.virtualIP().IsValid() {
		return fmt.Errorf("--virtual-ip must be a unicast address without a mask, such as 10.0.0.100, or %s; not %q",
			None, d.VirtualIP)
	}
	return nil
}

// parseNetwork parses a network or a single address.
func parseNetwork(text string) (network netip.Prefix, ok bool) {
	network, err := netip.ParsePrefix(text)
	if address, addressErr := netip.ParseAddr(text); addressErr == nil {
		network, err = address.Prefix(address.BitLen())
	}
	return network, err == nil && !network.Addr().Is4In6()
}

// proxies returns the networks that the pool "web" trusts.
func (d FrontDoor) proxies() []string {
	if slices.Equal(d.Behind, []string{None}) {
		return []string{}
	}
	return d.Behind
}

func (d FrontDoor) hasProxyProtocol() bool { return d.ProxyProtocol != nil && *d.ProxyProtocol }

// virtualIP returns the zero value if there is none.
func (d FrontDoor) virtualIP() netip.Addr {
	address, err := netip.ParseAddr(d.VirtualIP)
	if err != nil || !address.IsGlobalUnicast() || address.Is4In6() || address.Zone() != "" {
		return netip.Addr{}
	}
	return address
}

// followsNodes reports whether something in front of the nodes checks which of them serve.
func (d FrontDoor) followsNodes() bool { return len(d.proxies()) > 0 || d.virtualIP().IsValid() }

// readRecord combines the flags with what the cluster's directory remembers.
func (u *up) readRecord() error {
	var saved record
	if u.needsAuthority {
		saved = newClusterRecord()
	}
	if err := u.dir.readYAML(clusterFile, &saved); err != nil {
		return err
	}
	u.hostLostAfter = saved.HostLostAfter
	u.givenDoor = u.Door
	u.Door = u.Door.over(saved.FrontDoor)
	u.needsDoor = !u.Door.equal(saved.FrontDoor)
	return u.Door.check()
}

func (d FrontDoor) equal(other FrontDoor) bool {
	hasSameProxies := slices.Equal(d.Behind, other.Behind) && d.hasProxyProtocol() == other.hasProxyProtocol()
	return hasSameProxies && d.VirtualIP == other.VirtualIP
}

// checkRecord refuses to change a node's front door without a flag. The directory may be a colleague's outdated copy,
// and the change would lock out all visitors.
func (u *up) checkRecord(n *node) error {
	const format = "it has %s, unlike %s: get the current copy of that file, or run cluster up with the flags that you want"
	has := n.virtualIP()
	if u.givenDoor.VirtualIP == "" && has.IsValid() && has != u.Door.virtualIP() {
		return fmt.Errorf(format, "--virtual-ip "+has.String(), u.dir.path(clusterFile))
	}
	written := readWebPool([]byte(n.facts[writtenFile]))
	wanted := n.config.web
	isOwnSetting := !slices.Equal(wanted.TrustedProxies, u.Door.proxies()) || wanted.ProxyProtocol != u.Door.hasProxyProtocol()
	isBehind := written.ReadyPath != "" && len(written.TrustedProxies) > 0
	if isOwnSetting || !isBehind || slices.Contains(u.givenDoor.Behind, None) {
		return nil
	}
	proxiesAgree := u.givenDoor.Behind != nil || slices.Equal(written.TrustedProxies, wanted.TrustedProxies)
	protocolAgrees := u.givenDoor.ProxyProtocol != nil || written.ProxyProtocol == wanted.ProxyProtocol
	if proxiesAgree && protocolAgrees {
		return nil
	}
	flags := fmt.Sprintf("--behind %s --proxy-protocol=%t", strings.Join(written.TrustedProxies, ","), written.ProxyProtocol)
	return fmt.Errorf(format, flags, u.dir.path(clusterFile))
}

// addDoorKeys adds the keys of the front door to the pool "web".
func (u *up) addDoorKeys(web mapping) {
	if u.Door.Behind != nil {
		web["trusted-proxies"] = u.Door.proxies()
		web["forwarded-headers"] = "replace"
	}
	if !u.Door.followsNodes() {
		return
	}
	web["ready-path"] = readyPath
	if u.Door.hasProxyProtocol() {
		web["proxy-protocol"] = true
	}
	switch {
	case len(u.members) == 1: // no other node could take over, so a delay would only prolong the outage
	case len(u.Door.proxies()) > 0:
		web["stop-delay"] = balancerDelay.String()
	default:
		web["stop-delay"] = keepalivedDelay.String()
	}
}

// webPool is what the front door relies on of the pool "web", after the user's own settings have been merged.
type webPool struct {
	RedirectFrom   string        `yaml:"redirect-from"`
	ReadyPath      string        `yaml:"ready-path"`
	StopDelay      time.Duration `yaml:"stop-delay"`
	TrustedProxies []string      `yaml:"trusted-proxies"`
	ProxyProtocol  bool          `yaml:"proxy-protocol"`
}

func (p webPool) trusts(address netip.Addr) bool { return anyContains(p.TrustedProxies, address) }

func anyContains(networks []string, address netip.Addr) bool {
	return slices.ContainsFunc(networks, func(text string) bool {
		network, _ := parseNetwork(text) // the zero value contains nothing
		return network.Contains(address)
	})
}

// doorWarnings returns what is doubtful about the front door.
func (u *up) doorWarnings() (warnings []string) {
	n := u.nodes[0]
	trusted := n.config.web.TrustedProxies
	switch {
	case trusted == nil:
		warnings = append(warnings, "any visitor can choose the address that your programs see in X-Forwarded-For: "+
			"run this again with --behind none, or with --behind NETWORK if a proxy is in front of the nodes")
	case len(u.Door.proxies()) > 0 && !slices.Equal(trusted, u.Door.proxies()):
		warnings = append(warnings, fmt.Sprintf("trusted-proxies in %s replaces --behind %s",
			u.dir.path(settingsFile), strings.Join(u.Door.Behind, ",")))
	case len(u.Door.proxies()) > 0 && n.config.web.trusts(n.address):
		harm := "can forge a visitor's address"
		if n.config.web.ProxyProtocol {
			harm += ", and their own requests to a node fail without a PROXY header"
		}
		warnings = append(warnings, fmt.Sprintf("--behind includes %s, so the hosts and their containers %s: "+
			"name only the balancer's addresses", n.address, harm))
	}
	return warnings
}
