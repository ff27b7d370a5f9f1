package scheduler

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/plan"
	"github.com/asctl/as/internal/core/reports"
	"github.com/asctl/as/internal/fsm"
)

// Whether a launch fits on a host may depend on the memory that is really in use there, so the state has that use for each host
// and machine, and whether the host is nearly full ("memory pressure"). Storing every reading would flood the log. So the leader
// passes the readings through a HostHistory in its memory, which smooths them, and commits only the results that have changed.

// hostHistories has what this leader has measured of the hosts, by provider and host.
type hostHistories map[string]map[string]*autoscaling.HostHistory

// follow adds a provider's memory readings to the histories of its hosts. It returns the state changes to commit for the hosts
// whose memory use or memory pressure differs from what is stored.
func (all hostHistories) follow(v fsm.View, usages *usageReading, now autoscaling.Time) (facts []plan.Fact) {
	if !v.MeasuresMemory(usages.provider) {
		return nil
	}
	histories := map[string]*autoscaling.HostHistory{}
	for h := range v.Hosts(usages.provider) {
		history := all[h.Provider][h.ID]
		if history == nil {
			history = &autoscaling.HostHistory{}
		}
		histories[h.ID] = history
		stored := v.HostMemory(h.Provider, h.ID)
		reading := readHost(v, stored, usages.answers[h.ID], now)
		next := history.Next(h, stored, reading)
		if next != stored {
			facts = append(facts, func(tx *fsm.Tx) { reports.ReportHostMemory(tx, next) })
		}
		hasPressure := history.HasPressure(h, reading)
		if hasPressure != h.MemoryPressure {
			facts = append(facts, func(tx *fsm.Tx) { reports.ReportMemoryPressure(tx, h.Provider, h.ID, hasPressure) })
		}
	}
	all[usages.provider] = histories
	return facts
}

// readHost turns a host's answer to the usage call into a memory reading. answer is nil if it gave none in this round. Machines
// without a live instance count as OtherBytes. A machine in stored that was not measured but may still run is listed with 0
// bytes, which means "no reading": it keeps its stored use, whereas a machine that is left out loses it.
func readHost(v fsm.View, stored *autoscaling.HostMemory, answer *usageCall, now autoscaling.Time) autoscaling.HostReading {
	r := autoscaling.HostReading{Time: now}
	isRead := map[autoscaling.InstanceID]bool{}
	if answer != nil {
		r.HasAnswered = true
		r.OtherBytes = answer.memory.OtherBytes
		if killed := answer.memory.KillTime; !killed.IsZero() {
			r.KillTime = now.Add(-max(0, answer.endTime.Sub(killed))) // the log's clock may differ from the node's
		}
		for _, u := range answer.usages {
			switch i := v.FindInstance(autoscaling.InstanceID(u.Instance)); {
			case i == nil || i.State.Final():
				r.OtherBytes += u.MemoryBytes
			case u.MemoryBytes > 0:
				r.Machines = append(r.Machines, autoscaling.MachineReading{Instance: i, Bytes: u.MemoryBytes})
				isRead[i.ID] = true
			}
		}
	}
	if stored == nil {
		return r
	}
	for _, u := range stored.Machines {
		i := v.Instance(u.Group, u.Instance)
		if !isRead[u.Instance] && mayRun(i) {
			r.Machines = append(r.Machines, autoscaling.MachineReading{Instance: i})
		}
	}
	return r
}

// mayRun reports whether the record, which may be nil, leaves open that its machine runs.
func mayRun(i *autoscaling.Instance) bool {
	return i != nil && !i.State.Final() && (i.MachineRunning || i.RunningSince != 0)
}
