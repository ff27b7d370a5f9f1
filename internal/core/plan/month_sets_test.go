package plan_test

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/plan"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
)

type monthSet struct {
	shares      map[autoscaling.UID]plan.Share
	whole       plan.Whole
	busy, again bool
	polled      bool
}

func compareKeys(a, b plan.SetKey) int {
	return cmp.Or(cmp.Compare(a.Kind, b.Kind), strings.Compare(a.Name, b.Name))
}

// gather takes over a group's parts of lists and pools.
func (m *month) gather(c *chief, group autoscaling.UID, shares []plan.Share) {
	for _, old := range c.shares[group] {
		delete(c.sets[old.Key].shares, group)
	}
	for _, sh := range shares {
		set := c.sets[sh.Key]
		if set == nil {
			set = &monthSet{shares: map[autoscaling.UID]plan.Share{}}
			c.sets[sh.Key] = set
		}
		set.shares[group] = sh
	}
	c.shares[group] = shares
}

// share takes them over and has what changed written.
func (m *month) share(c *chief, group autoscaling.UID, shares []plan.Share) {
	was := c.shares[group]
	m.gather(c, group, shares)
	for n := range shares {
		sh := &shares[n]
		at := slices.IndexFunc(was, func(o plan.Share) bool { return o.Key == sh.Key })
		if sh.Waiting() || at < 0 || !was[at].SameMembers(sh) {
			m.rewrite(c, sh.Key)
		}
		if len(sh.Draining)+len(sh.Checking) > 0 {
			m.ask(c, sh.Key)
		}
	}
	for _, old := range was {
		if !slices.ContainsFunc(shares, func(n plan.Share) bool { return n.Key == old.Key }) {
			m.rewrite(c, old.Key)
		}
	}
}

// rewrite writes a list or pool, one write at a time.
func (m *month) rewrite(c *chief, key plan.SetKey) {
	set := c.sets[key]
	if set.busy {
		set.again = true
		return
	}
	set.busy, set.again = true, false
	m.after(m.between(100*time.Millisecond, time.Second), func() {
		whole := plan.WholeOf(key, set.shares)
		var waiting []autoscaling.UID
		for _, group := range slices.Sorted(maps.Keys(set.shares)) {
			sh := set.shares[group]
			for range len(sh.Adding) + len(sh.Removing) {
				waiting = append(waiting, group) // one for each fact
			}
		}
		err := m.put(c, key, &whole)
		m.after(m.between(10*time.Millisecond, time.Second), func() {
			if c != m.chief {
				return
			}
			set.busy = false
			if err != nil {
				set.again = true
			} else {
				set.whole = whole
				for n, f := range whole.Written() {
					m.write(waiting[n], "fact of a set", func(tx *fsm.Tx) error { f(tx); return nil })
				}
			}
			if set.again {
				m.rewrite(c, key)
			}
		})
	})
}

func (m *month) put(c *chief, key plan.SetKey, whole *plan.Whole) error {
	if m.chance(1) && m.chance(50) {
		return providers.Errorf(providers.UnknownOutcome, "time-out, not written")
	}
	if c == m.chief {
		m.checkSet(key, whole)
	}
	if err := m.lists[key.Provider+"/"+key.Name].set(c.term, whole.Entries, whole.Targets); err != nil {
		return err
	}
	if m.chance(1) {
		return providers.Errorf(providers.UnknownOutcome, "time-out, written")
	}
	return nil
}

// ask asks a pool for the status of the targets that are checked or drained.
func (m *month) ask(c *chief, key plan.SetKey) {
	set := c.sets[key]
	if set.polled {
		return
	}
	set.polled = true
	m.after(m.between(time.Second, 4*time.Second), func() {
		if c != m.chief {
			return
		}
		set.polled = false
		var statuses []providers.TargetStatus
		more := false
		for _, group := range slices.Sorted(maps.Keys(set.shares)) {
			sh := set.shares[group]
			for _, id := range slices.Concat(sh.Draining, sh.Checking) {
				statuses = append(statuses, m.targetStatus(string(id)))
				m.mark(group)
				more = true
			}
		}
		m.hear(key, set, statuses)
		if more {
			m.after(2*time.Second, func() {
				if c == m.chief {
					m.ask(c, key)
				}
			})
		}
	})
}

func (m *month) targetStatus(id string) providers.TargetStatus {
	status := providers.TargetStatus{Instance: id, Health: providers.TargetHealthy}
	if machine := m.cloud.machines[id]; machine == nil || machine.State != providers.MachineRunning {
		status.Health, status.Message = providers.TargetUnhealthy, "connection refused"
	} else if m.chance(10) {
		status.OpenRequests = 1
	}
	return status
}

func (m *month) hear(key plan.SetKey, set *monthSet, statuses []providers.TargetStatus) {
	heard := plan.PoolStatus{Key: key, Statuses: statuses, HasHealthCheck: true, Drains: set.whole.Drains()}
	for _, f := range heard.Heard(m.view()) {
		m.do("pool says", func(tx *fsm.Tx) error { f(tx); return nil })
	}
	for _, s := range statuses {
		if i := m.view().FindInstance(autoscaling.InstanceID(s.Instance)); i != nil {
			m.checkGroup(i.Group)
			m.mark(i.Group)
		}
	}
}
