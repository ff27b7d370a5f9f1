package libvirt

import (
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/digitalocean/go-libvirt"

	"github.com/asctl/as/internal/providers"
)

// minUptime is how long a virtual machine has to run before its instance may serve: qemu usually ends at once if
// something is wrong with its devices.
const minUptime = time.Second

// describe returns a domain as a machine of the instance that has it, or of none. Its marks and its state are read one
// after the other, and only both together say that it ended for good: a domain that was started or parked in between
// would look so, too. So this is true only if the marks are still the same afterwards.
func (s *session) describe(d *domain) (providers.Machine, error) {
	for { // each further round follows a change of the domain
		state, reason, err := s.rpc.DomainGetState(d.Domain, 0)
		if err != nil {
			return providers.Machine{}, s.failed(err, "look at domain %s", d.Name)
		}
		m := s.machine(d, libvirt.DomainState(state), reason)
		if m.State != providers.MachineStopped {
			return m, nil
		}
		again, err := s.read(d.Domain)
		if err != nil || again == nil {
			return m, err
		}
		if again.text == d.text {
			return s.explainCrash(d, m), nil
		}
		d = again
	}
}

// machine returns what a look at a single domain and a listing have in common.
func (s *session) machine(d *domain, state libvirt.DomainState, reason int32) providers.Machine {
	m := providers.Machine{
		ID: d.id(), Instance: d.instance, Cluster: d.fence.Cluster, Incarnation: d.fence.Incarnation,
		Zone: s.Zone, Host: s.id, CreateTime: d.origin.time, MinUptime: minUptime,
	}
	if d.instance != "" && d.origin.instance == d.instance {
		m.Group = d.Title
	}
	if address := d.origin.address; address != "" {
		m.Addresses = []string{address}
	}
	why := libvirt.DomainShutoffReason(reason)
	ended := state == libvirt.DomainShutoff || state == libvirt.DomainCrashed
	switch {
	case d.parked && (ended || state == libvirt.DomainPaused):
		m.State, m.Message = providers.MachineParked, "the virtual machine is parked"
	case !ended:
		if m.State = providers.MachineRunning; m.Addresses == nil {
			m.Addresses = s.addressesOf(d)
		}
	case !d.started && (why == libvirt.DomainShutoffUnknown || why == libvirt.DomainShutoffFailed):
		m.State = providers.MachineCreated
	default:
		m.State, m.Message = providers.MachineStopped, whyEnded(state, why)
		m.PoweredOff = state == libvirt.DomainShutoff && why == libvirt.DomainShutoffShutdown
	}
	if ended {
		s.mu.Lock()
		delete(s.addresses, m.ID)
		s.mu.Unlock()
	}
	return m
}

const crashed = "the virtual machine crashed"

// whyEnded returns why a domain does not run.
func whyEnded(state libvirt.DomainState, why libvirt.DomainShutoffReason) string {
	switch {
	case state == libvirt.DomainCrashed || why == libvirt.DomainShutoffCrashed:
		return crashed
	case why == libvirt.DomainShutoffShutdown:
		return "the guest shut down"
	case why == libvirt.DomainShutoffDestroyed:
		return "the virtual machine was switched off"
	case why == libvirt.DomainShutoffFailed:
		return "the hypervisor ended or did not start"
	}
	return "the virtual machine ended while libvirt did not run"
}

// addressesOf returns the addresses of a running domain, or nil as long as they are unknown. Known ones are remembered
// while the domain runs.
func (s *session) addressesOf(d *domain) []string {
	id := d.id()
	s.mu.Lock()
	known := s.addresses[id]
	s.mu.Unlock()
	if known != nil || len(d.Interfaces) == 0 {
		return known
	}
	for _, source := range []libvirt.DomainInterfaceAddressesSource{
		libvirt.DomainInterfaceAddressesSrcLease, libvirt.DomainInterfaceAddressesSrcArp,
		libvirt.DomainInterfaceAddressesSrcAgent, // last, because an agent that hangs delays the call
	} {
		// A source that the domain does not have is an error.
		interfaces, _ := s.rpc.DomainInterfaceAddresses(d.Domain, uint32(source), 0)
		if known = usable(interfaces, d.Interfaces[0].MAC.Address); known != nil {
			s.mu.Lock()
			defer s.mu.Unlock()
			s.addresses[id] = known
			return known
		}
	}
	return nil
}

// usable returns the addresses that other machines can reach, those of the main interface first.
func usable(interfaces []libvirt.DomainInterface, main string) (addresses []string) {
	var others []string
	for _, i := range interfaces {
		for _, a := range i.Addrs {
			ip, err := netip.ParseAddr(a.Addr)
			if err != nil || ip.IsLoopback() || ip.IsLinkLocalUnicast() {
				continue
			}
			if len(i.Hwaddr) > 0 && strings.EqualFold(i.Hwaddr[0], main) {
				addresses = append(addresses, ip.String())
			} else {
				others = append(others, ip.String())
			}
		}
	}
	return slices.Concat(addresses, others)
}
