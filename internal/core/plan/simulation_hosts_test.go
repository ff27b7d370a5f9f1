package plan_test

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/core/plan"
	"github.com/asctl/as/internal/core/reports"
	"github.com/asctl/as/internal/core/upkeep"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
)

const simulatedHosts = 6

// hostLostAfter is after which silence a host counts as lost in the simulation.
const hostLostAfter = time.Minute

// addHosts gives the provider hosts with room for all.
func (s *simulation) addHosts() {
	s.hosted, s.calm = true, true
	s.changeHosts()
	s.calm = false
}

// changeHosts gives the provider's hosts other capacities, and takes some of them away. The
// state's invariants check that none is overbooked.
func (s *simulation) changeHosts() {
	if !s.hosted {
		return
	}
	s.hosts = nil
	for n := range simulatedHosts {
		h := autoscaling.Host{Provider: "sim", ID: fmt.Sprintf("h%d", n), Zone: []string{"a", "b", "c"}[n%3], Capacity: autoscaling.Resources{CPUMillis: 100_000}}
		if !s.calm {
			h.Capacity = autoscaling.Resources{CPUMillis: 100 + s.rng.Int64N(1000), Instances: s.rng.Int64N(12)}
		}
		if s.calm || s.rng.IntN(6) > 0 {
			s.hosts = append(s.hosts, h)
		}
	}
	if s.calm {
		clear(s.cloud.off)
	}
	s.reportHosts()
	for _, h := range s.hosts {
		s.setHost(h.ID)
	}
}

// setHost reserves some of a host, or lets instances exceed its capacity.
func (s *simulation) setHost(id string) {
	set := autoscaling.HostSettings{}
	if !s.calm {
		set.Reserved.CPUMillis, set.Overcommit.CPU = s.rng.Int64N(300), float64(s.rng.IntN(15))/10
	}
	if s.view().Host("sim", id) == nil {
		return // it has not responded yet
	}
	s.do("set host "+id, func(tx *fsm.Tx) error {
		_, err := s.ops.UpdateHost(tx, control.UpdateHostRequest{HostRequest: control.HostRequest{Name: control.HostName{Provider: "sim", ID: id}}, Settings: set})
		return err
	})
}

// reportHosts reports which hosts there are, and which of them respond.
func (s *simulation) reportHosts() {
	s.rememberGivenUp()
	hosts := slices.Clone(s.hosts)
	for n := range hosts {
		if h := &hosts[n]; s.cloud.off[h.ID] {
			h.Capacity, h.Problem = autoscaling.Resources{}, "no route to host"
		} else {
			h.Store = "store"
		}
	}
	s.do("hosts", func(tx *fsm.Tx) error { reports.RecordHosts(tx, "sim", hosts); return nil })
	for _, id := range slices.Sorted(maps.Keys(s.cloud.off)) {
		s.do("host "+id+" may be lost", func(tx *fsm.Tx) error {
			upkeep.LoseHost(tx, s.ops.Platform, "sim", id, upkeep.Silence{LostAfter: hostLostAfter})
			return nil
		})
	}
}

// rememberGivenUp notes the instances and jobs whose hosts are lost. Their records forget that when the hosts respond.
func (s *simulation) rememberGivenUp() {
	for _, g := range s.groups() {
		for i := range s.view().InstancesAndJobs(g.UID) {
			if i.HostLost {
				s.givenUp[i.ID] = true
			}
		}
	}
}

// switchHost makes a host silent or lets it respond again. It may have lost its power meanwhile, and a
// person may know that it is lost.
func (s *simulation) switchHost() {
	if !s.hosted {
		return
	}
	id := fmt.Sprintf("h%d", s.rng.IntN(simulatedHosts))
	if !s.cloud.off[id] {
		s.cloud.off[id] = true
		s.note("host %s is silent", id)
		s.reportHosts()
		return
	}
	dead := s.rng.IntN(2) == 0
	if dead {
		s.cloud.powerOff(id)
		s.note("host %s lost its power", id)
	}
	if s.rng.IntN(2) == 0 {
		req := control.LoseHostRequest{HostRequest: control.HostRequest{Name: control.HostName{Provider: "sim", ID: id}}, Fenced: dead}
		s.do("person: host "+id+" is lost", func(tx *fsm.Tx) error { _, err := s.ops.LoseHost(tx, req); return err })
		return
	}
	delete(s.cloud.off, id)
	s.note("host %s responds again", id)
	s.reportHosts()
}

// powerOff ends the machines of a host.
func (c *cloud) powerOff(host string) {
	for _, m := range c.machines {
		if m.Host == host && m.State != providers.MachineStopped {
			m.State, m.Message = providers.MachineStopped, "power failure"
		}
	}
}

// dropRemovedHosts makes the inventory forget the hosts that the provider no longer has, as the scheduler does after
// "asctl host remove".
func (l *leader) dropRemovedHosts(listing plan.Listing) {
	var kept []string
	for _, h := range listing.Hosts {
		kept = append(kept, h.Host)
	}
	for _, id := range l.listedHosts {
		switch {
		case slices.Contains(kept, id):
		case listing.Whole:
			l.inventory.DropHost(id, listing.Now)
		default:
			kept = append(kept, id)
		}
	}
	l.listedHosts = kept
}
