package upkeep

import (
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/admission"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/fsm"
)

// unjoinRemovedHosts updates the saved instances whose hosts were given back since.
func unjoinRemovedHosts(tx *fsm.Tx, running fsm.View) {
	for h := range tx.Hosts("") {
		i := lifecycle.LiveInstance(tx, h.Bought.Group, autoscaling.InstanceID(h.ID))
		if i != nil && !running.Host(h.Provider, h.ID).IsBought() {
			c := *i
			c.ChangeSpec(func(s *autoscaling.InstanceSpec) { s.Joined = false })
			tx.PutInstance(&c)
		}
	}
}

// splitHosts separates the machines that have joined as hosts of the group from the others.
func (l *Listed) splitHosts(
	r fsm.Reader, g *autoscaling.Group, all []assess.ListedMachine,
) (hosts, others []assess.ListedMachine) {
	known := append(slices.Collect(r.Hosts(g.HostGroup.Provider)), l.Joined...)
	for _, m := range all {
		isIts := func(h *autoscaling.Host) bool { return h.ID == string(m.Instance) && h.Bought.Group == g.UID }
		if slices.ContainsFunc(known, isIts) {
			hosts = append(hosts, m)
		} else {
			others = append(others, m)
		}
	}
	return hosts, others
}

// advanceHostLaunches updates the saved launches whose machines have become hosts since. A record proves that, and so does
// an instance on the host.
func (l *Listed) advanceHostLaunches(tx *fsm.Tx) {
	for _, h := range append(slices.Collect(tx.Hosts("")), l.Joined...) {
		m := l.Machines[autoscaling.InstanceID(h.ID)]
		taken, _ := tx.HostUse("", h.Provider, h.ID)
		hasServed := tx.Host(h.Provider, h.ID).IsBought() || taken.Instances > 0
		if hasServed && m.Running {
			lifecycle.RecordStarted(tx, h.Bought.Group, m)
		}
	}
}

// adoptHosts makes the records of bought hosts agree with the confirmed instances. A host without an instance may
// still serve, so it stays as if a caller had added it.
func (l *Listed) adoptHosts(tx *fsm.Tx, confirmed fsm.View) {
	for _, was := range append(slices.Collect(tx.Hosts("")), l.Joined...) {
		h, i := *was, confirmed.Instance(was.Bought.Group, autoscaling.InstanceID(was.ID))
		taken, _ := confirmed.HostUse("", h.Provider, h.ID)
		isNew := slices.Contains(l.Joined, was)
		isUnused := taken.Instances == 0 && (i == nil || i.State.Launching()) // a launch records its host itself
		switch {
		case !h.IsBought(), isNew && isUnused:
			continue
		case i == nil:
			h.Bought = autoscaling.BoughtHost{}
		case isNew:
			h.Capacity = admission.FutureHost(confirmed.Reader, i).Capacity
		case h.Bought.Leaving && !h.Fenced && assess.IsStaying(i): // the group decides again
			h.Bought.Leaving, h.Bought.Emptying = false, true
		}
		h.UpdateTime = tx.Now()
		tx.PutHost(&h)
	}
}
