package plan_test

import (
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control/controltest"
	"github.com/asctl/as/internal/core/plan"
	"github.com/asctl/as/internal/core/reports"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
)

// call is a call about a machine. It is checked again before it is made.
func (m *month) call(c *chief, effect plan.Machine) {
	if c.busy[effect.Key()] {
		return
	}
	c.busy[effect.Key()] = true
	group := effect.Instance.Group
	m.after(m.between(50*time.Millisecond, 8*time.Second), func() {
		i := m.view().Instance(group, effect.Instance.ID)
		if i == nil {
			delete(c.busy, effect.Key())
			return
		}
		now, ok, _ := plan.MachineOf(i, m.now)
		if c != m.chief { // the caller does not lead any more and ignores the response
			if m.rng.IntN(2) == 0 {
				m.act(c.term, effect, true)
			}
			return
		}
		if !ok || now.Action != effect.Action {
			delete(c.busy, effect.Key())
			m.mark(group)
			return
		}
		answer, err := m.tryTo(c, now)
		fact, unknown := now.Outcome(answer, err)
		report := func() {
			delete(c.busy, effect.Key())
			m.write(group, "fact", func(tx *fsm.Tx) error { fact(tx); return nil })
			m.mark(group)
		}
		if unknown {
			c.waiting = append(c.waiting, report)
			m.list(c, 3*time.Second)
			return
		}
		report()
	})
}

func (m *month) tryTo(c *chief, effect plan.Machine) (providers.Machine, error) {
	switch {
	case m.cloud.down:
		return providers.Machine{}, providers.Errorf(providers.Unavailable, "connection refused")
	case m.chance(1):
		if m.chance(50) {
			m.act(c.term, effect, false)
		}
		return providers.Machine{}, providers.Errorf(providers.UnknownOutcome, "time-out")
	case m.chance(1):
		return providers.Machine{}, providers.Errorf(providers.Throttled, "slow down")
	case effect.Action == plan.Ensure && m.chance(1):
		return providers.Machine{}, providers.Errorf(providers.Failed, "the platform failed")
	}
	return m.act(c.term, effect, false)
}

func (m *month) act(term uint64, effect plan.Machine, late bool) (providers.Machine, error) {
	switch effect.Action {
	case plan.Adopt:
		return m.adopt(term, plan.AdoptSpec(m.view().Reader, effect.Instance))
	case plan.Release:
		return providers.Machine{}, m.release(term, string(effect.Instance.ID))
	}
	return m.effect(term, effect, late)
}

// list compares the provider's machines with the state. All requests that come before the
// listing begins share it.
func (m *month) list(c *chief, in time.Duration) {
	if c.listing || c != m.chief {
		return
	}
	c.listing = true
	m.after(in, func() {
		if c != m.chief {
			return
		}
		c.listing = false
		if m.cloud.down {
			m.list(c, 15*time.Second)
			return
		}
		waiting := c.waiting
		c.waiting = nil
		l := plan.Listing{Whole: true, Hosts: []plan.HostListing{{
			Machines: m.cloud.list(""), Before: m.view(), Began: time.Duration(m.now-controltest.Start) * time.Microsecond,
		}}}
		c.listing = true
		m.after(time.Second, func() {
			if c == m.chief {
				m.compare(c, l, waiting)
			}
		})
	})
}

func (m *month) compare(c *chief, l plan.Listing, waiting []func()) {
	c.listing = false
	before := l.Hosts[0].Before
	l.Now = m.view()
	facts, strangers := c.inventory.Compare(l)
	if len(facts) > 0 {
		m.do("listing", func(tx *fsm.Tx) error {
			for _, f := range facts {
				f(tx)
			}
			return nil
		})
	}
	for _, fn := range waiting {
		fn()
	}
	again := len(c.inventory.Missing) > 0 || len(c.waiting) > 0
	if m.now >= c.grace {
		for _, x := range strangers {
			if plan.IsStranger(before, "sim", x, m.incarnation()) {
				m.stranger(c, x)
				again = true
			}
		}
	} else if len(strangers) > 0 {
		again = true
	}
	if !c.released || len(facts) > 0 {
		c.released = true
		m.markAll()
	}
	if again {
		m.list(c, 15*time.Second)
	}
}

// stranger quarantines an unknown machine, and removes it after the quarantine.
func (m *month) stranger(c *chief, x providers.Machine) {
	id := autoscaling.InstanceID(x.Instance)
	for known := range m.view().Orphans() {
		if known.Instance != id {
			continue
		}
		if m.now >= known.RemoveAfter {
			m.cloud.remove(c.term, x.Instance)
			m.do("orphan removed", func(tx *fsm.Tx) error { reports.RecordOrphanGone(tx, "sim", id, true); return nil })
		}
		return
	}
	m.did["orphan"]++
	m.do("orphan found", func(tx *fsm.Tx) error {
		reports.RecordOrphan(tx, autoscaling.Orphan{
			Provider: "sim", Instance: id, MachineID: x.ID, FirstSeen: tx.Now(), RemoveAfter: m.now.Add(time.Minute),
		})
		return nil
	})
}
