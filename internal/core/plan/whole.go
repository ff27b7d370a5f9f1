package plan

import (
	"cmp"
	"maps"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/reports"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
)

// Whole has all members that a list or pool should have, and the shares with instances
// that wait for the write.
type Whole struct {
	Key     SetKey
	Entries []providers.Entry
	Targets []providers.Target
	waiting []Share
}

// WholeOf combines the groups' shares.
func WholeOf(key SetKey, shares map[autoscaling.UID]Share) Whole {
	w := Whole{Key: key}
	listed := map[string]bool{} // instances on a host may share its address, which is listed once
	for _, uid := range slices.Sorted(maps.Keys(shares)) {
		s := shares[uid]
		for _, e := range s.Entries {
			if !listed[e.Address] {
				listed[e.Address] = true
				w.Entries = append(w.Entries, e)
			}
		}
		w.Targets = append(w.Targets, s.Targets...)
		if s.Waiting() {
			w.waiting = append(w.waiting, s)
		}
	}
	return w
}

// SameMembers reports whether both have the same entries and targets.
func (w *Whole) SameMembers(other *Whole) bool {
	return slices.Equal(w.Entries, other.Entries) && slices.Equal(w.Targets, other.Targets)
}

// Waiting reports whether an instance waits for the write.
func (w *Whole) Waiting() bool { return len(w.waiting) > 0 }

// Written returns the facts that follow from a successful write, one for each waiting
// instance: ten thousand may wait for one write, and the writer takes them in batches.
func (w *Whole) Written() []Fact {
	var facts []Fact
	for _, s := range w.waiting {
		for _, id := range s.Adding {
			facts = append(facts, w.recorded(s.Group, []autoscaling.InstanceID{id}, nil))
		}
		for _, id := range s.Removing {
			facts = append(facts, w.recorded(s.Group, nil, []autoscaling.InstanceID{id}))
		}
	}
	return facts
}

func (w *Whole) recorded(group autoscaling.UID, added, removed []autoscaling.InstanceID) Fact {
	if w.Key.Kind == List {
		r := reports.Access{Group: group, Provider: w.Key.Provider, List: w.Key.Name, Added: added, Removed: removed}
		return func(tx *fsm.Tx) { reports.RecordAccess(tx, r) }
	}
	r := reports.Targets{Group: group, Provider: w.Key.Provider, Pool: w.Key.Name, Added: added, Removed: removed}
	return func(tx *fsm.Tx) { reports.RecordTargets(tx, r) }
}

// NotWritten returns the facts that follow from a failed write. They record the error on
// the waiting instances. If the set no longer exists, instances that wait to be taken out
// of it continue.
func (w *Whole) NotWritten(v fsm.View, err error) []Fact {
	gone, because := Gone(v, err), note.Text(err.Error())
	var facts []Fact
	for _, s := range w.waiting {
		waiting := slices.Concat(s.Adding, s.Removing)
		if gone {
			for _, id := range s.Removing {
				r := reports.SetGone{
					Group: s.Group, Pool: w.Key.Kind == Pool, Provider: w.Key.Provider, Name: w.Key.Name,
					Instances: []autoscaling.InstanceID{id}, Message: because,
				}
				facts = append(facts, func(tx *fsm.Tx) { reports.RecordSetGone(tx, r) })
			}
			waiting = s.Adding
		}
		for _, id := range waiting {
			i := v.Instance(s.Group, id)
			if i != nil && i.Step != autoscaling.StepNone && i.StatusReason != because {
				facts = append(facts, Machine{Instance: i}.Failure(because, 0))
			}
		}
	}
	return facts
}

// Gone reports whether an error of writing a set means that the set does not
// exist. A set that is missing in this node's configuration alone is not gone:
// another node, once it leads, can still take instances out of it.
func Gone(v fsm.View, err error) bool {
	if providers.ClassOf(err) != providers.NotFound {
		return false
	}
	digest := ""
	for n := range v.Nodes() {
		if digest != "" && n.ProvidersDigest != "" && n.ProvidersDigest != digest {
			return false
		}
		digest = cmp.Or(digest, n.ProvidersDigest)
	}
	return true
}

// Drains returns a function that reports whether an instance's target is to be drained.
func (w *Whole) Drains() func(instance string) bool {
	draining := map[string]bool{}
	for _, t := range w.Targets {
		if t.Drain {
			draining[t.Instance] = true
		}
	}
	return func(instance string) bool { return draining[instance] }
}
