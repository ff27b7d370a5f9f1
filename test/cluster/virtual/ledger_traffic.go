package virtual

import (
	"fmt"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/providers"
)

// This file has the ledger's rules for access lists and pools.

// listed records a write of an access list. wanted reports whether a running instance needs the
// list, by the state that the caller had. If its group no longer uses the list, its address may
// leave the list while the machine runs.
func (l *Ledger) listed(node string, epoch uint64, list string, was, is []providers.Entry, wanted func(instance string) bool, err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.wrote(node, epoch, fmt.Sprintf("set list %s to %d entries", list, len(is)), err)
	if err != nil {
		return
	}
	for _, e := range is {
		if m := l.machines[e.Instance]; m != nil {
			m.did(Listed)
		}
	}
	for _, e := range was {
		m := l.machines[e.Instance]
		if m == nil || slices.ContainsFunc(is, func(x providers.Entry) bool { return x.Instance == e.Instance }) {
			continue
		}
		mustStay := l.runs(m) && !m.cutOff && wanted(e.Instance) // one on a lost host cannot be stopped first
		l.must(!mustStay, "node %s took machine %s out of list %s while it ran", node, e.Instance, list)
		m.did(Unlisted)
	}
}

// pooled records a write of a pool. known returns an instance as the caller knew it when it
// called, or nil.
func (l *Ledger) pooled(node string, epoch uint64, pool string, was []providers.Target, is providers.TargetSet, known func(instance string) *autoscaling.Instance, err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.wrote(node, epoch, fmt.Sprintf("set pool %s to %d targets", pool, len(is.Targets)), err)
	if err != nil {
		return
	}
	for _, t := range is.Targets {
		m := l.machines[t.Instance]
		if m == nil {
			l.must(false, "node %s sends traffic of %s to %s, which has no machine", node, pool, t.Instance)
			continue
		}
		if t.Drain {
			m.did(Drained)
			continue
		}
		l.must(m.running || m.ended || l.truth(t.Instance) != providers.MachineCreated, "node %s sends traffic of %s to %s, which was not started", node, pool, t.Instance)
		i := known(t.Instance)
		l.must(i == nil || !beforeService(i.State), "node %s sends traffic of %s to %s, which is %s", node, pool, t.Instance, stateOf(i))
		l.must(i == nil || !i.State.LeavingForGood() || !slices.Contains(m.Deeds, Unpooled) || targeted(was, t.Instance),
			"node %s sends traffic of %s to %s again, which has left", node, pool, t.Instance)
		m.did(Pooled)
	}
	for _, t := range was {
		m := l.machines[t.Instance]
		if m != nil && !slices.ContainsFunc(is.Targets, func(x providers.Target) bool { return x.Instance == t.Instance }) {
			m.did(Unpooled)
		}
	}
}

func targeted(targets []providers.Target, instance string) bool {
	return slices.ContainsFunc(targets, func(t providers.Target) bool { return t.Instance == instance })
}

// beforeService reports whether an instance in the state must not be in a pool yet, because a
// launch hook may still refuse it.
func beforeService(s autoscaling.InstanceState) bool {
	return s == autoscaling.Initial || s == autoscaling.Pending || s == autoscaling.PendingWait
}

func stateOf(i *autoscaling.Instance) string {
	if i == nil {
		return "unknown"
	}
	return i.State.String()
}
