package plan

import (
	"cmp"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/upkeep"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
)

func (l *look) decideStandIns() {
	due, wake := upkeep.StandInsDue(l.r, l.g, l.now)
	if group := l.g.UID; due {
		l.decide("stand-ins", func(tx *fsm.Tx) { upkeep.RetireStandIns(tx, group) })
	}
	l.wakeAt(wake)
}

// instanceFor returns a stand-in as an instance. As with an attached one, its version is unknown.
func instanceFor(m autoscaling.StandIn) *autoscaling.Instance {
	return &autoscaling.Instance{
		ID: m.Instance, Host: m.Host, Addresses: m.Addresses, Published: m.Published,
		InstanceSpec: &autoscaling.InstanceSpec{Provider: m.Provider, Origin: autoscaling.OriginAttached},
	}
}

// addStandIns adds the stand-ins of the group, which may be nil, after its instances. An instance has precedence at its
// address.
func (s *shares) addStandIns(g *autoscaling.Group) {
	if g == nil || g.State == autoscaling.GroupDeleted {
		return
	}
	for _, m := range g.StandIns {
		i := instanceFor(m)
		for _, l := range g.AccessLists {
			s.list(i, &autoscaling.AccessListAttachment{Provider: l.Provider, List: l.List, State: autoscaling.AttachmentActive})
		}
		for _, b := range g.Balancers {
			groupPort := cmp.Or(b.Port, m.Port)
			ip, port, reached := i.Reach(groupPort)
			sh := s.share(SetKey{Pool, b.Provider, b.Pool})
			taken := slices.ContainsFunc(sh.Targets, func(t providers.Target) bool { return t.Address == ip && t.Port == port })
			if reached && !taken && !assess.Suspends(g, autoscaling.ProcessLoadBalancer) {
				sh.Targets = append(sh.Targets, providers.Target{
					Instance: string(m.Instance), Address: ip, Port: port, Weight: b.Weight, Drain: m.DrainUntil != 0,
					Group: string(g.UID), GroupPort: groupPort, CheckPath: b.HealthPath, CheckHost: b.CheckHost(), CheckTimeout: b.HealthTimeout,
					Affinity: b.Affinity, Version: s.deploy.versionOf(i), RequestHeaders: b.RequestHeaders,
				})
			}
		}
	}
}

// EndedStandIns returns the group's stand-ins whose machines the provider no longer lists as running.
func (l *Listing) EndedStandIns(provider string, g *autoscaling.Group) (ended []autoscaling.StandIn) {
	runs := map[string]bool{}
	for _, h := range l.Hosts {
		for n := range h.Machines {
			if m := &h.Machines[n]; m.State == providers.MachineRunning {
				runs[m.ID] = true
			}
		}
	}
	for _, s := range g.StandIns {
		if s.Provider == provider && l.Covering(s.Host) != nil && !runs[s.MachineID] {
			ended = append(ended, s)
		}
	}
	return ended
}

// ListedMachine converts a machine for the comparison with a held state.
func ListedMachine(provider string, m providers.Machine) assess.ListedMachine {
	m = m.Clean()
	return assess.ListedMachine{
		MachineStatus: Inspected(provider, m.ID, m, nil), Provider: provider, Group: m.Group,
		Ended: m.State == providers.MachineStopped, Parked: m.State == providers.MachineParked, Restartable: m.Restartable,
		Published: publishedOf(&m), Check: machineChecks[m.Check], Type: m.Type, ImageDigest: m.ImageDigest,
	}
}
