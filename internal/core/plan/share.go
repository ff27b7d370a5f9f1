package plan

import (
	"cmp"
	"slices"
	"strings"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
)

// SetKind is the kind of a set: access list or balancer pool.
type SetKind uint8

const (
	List SetKind = iota + 1
	Pool
)

// SetKey identifies a list or pool. It is written as a whole, one write at a time.
type SetKey struct {
	Kind     SetKind
	Provider string
	Name     string // of the list or pool
}

func compareSetKeys(a, b SetKey) int {
	return cmp.Or(cmp.Compare(a.Kind, b.Kind), strings.Compare(a.Provider, b.Provider), strings.Compare(a.Name, b.Name))
}

// Share is one group's part of a list or pool. The shares of all groups form the whole.
type Share struct {
	Key     SetKey
	Group   autoscaling.UID
	Entries []providers.Entry  // of a list
	Targets []providers.Target // of a pool
	// Adding are the instances that wait to be in the set, Removing those that wait to be
	// out of it. A write of this share is reported for these instances only.
	Adding   []autoscaling.InstanceID
	Removing []autoscaling.InstanceID
	// Draining instances wait to have no open request, Checking ones to be healthy.
	Draining []autoscaling.InstanceID
	Checking []autoscaling.InstanceID
}

// Waiting reports whether an instance waits for the set to be written.
func (s *Share) Waiting() bool { return len(s.Adding)+len(s.Removing) > 0 }

// SameMembers reports whether both have the same entries and targets.
func (s *Share) SameMembers(other *Share) bool {
	return slices.Equal(s.Entries, other.Entries) && slices.Equal(s.Targets, other.Targets)
}

// shares collects a group's parts of lists and pools.
type shares struct {
	group  autoscaling.UID
	g      *autoscaling.Group
	deploy deploy
	byKey  map[SetKey]*Share
	last   *Share // most groups have one or two
}

func (s *shares) share(key SetKey) *Share {
	if s.last != nil && s.last.Key == key {
		return s.last
	}
	sh := s.byKey[key]
	if sh == nil {
		if s.byKey == nil {
			s.byKey = map[SetKey]*Share{}
		}
		sh = &Share{Key: key, Group: s.group}
		s.byKey[key] = sh
	}
	s.last = sh
	return sh
}

func (s *shares) add(i *autoscaling.Instance) {
	for n := range i.AccessLists {
		l := &i.AccessLists[n]
		switch l.State {
		case autoscaling.AttachmentAdding, autoscaling.AttachmentActive:
			s.list(i, l)
		case autoscaling.AttachmentRemoving:
			sh := s.share(SetKey{List, l.Provider, l.List})
			sh.Removing = append(sh.Removing, i.ID)
		}
	}
	for n := range i.Balancers {
		b := &i.Balancers[n]
		switch b.State {
		case autoscaling.AttachmentAdding, autoscaling.AttachmentActive, autoscaling.AttachmentDraining:
			s.pool(i, b)
		case autoscaling.AttachmentRemoving:
			sh := s.share(SetKey{Pool, b.Provider, b.Pool})
			sh.Removing = append(sh.Removing, i.ID)
		}
	}
}

func (s *shares) list(i *autoscaling.Instance, l *autoscaling.AccessListAttachment) {
	if len(i.Addresses) == 0 {
		return
	}
	sh := s.share(SetKey{List, l.Provider, l.List})
	if i.Stopped {
		return // its address may be another machine's already
	}
	owner := string(i.ID)
	if i.SharesAddress() {
		// Lists make an entry anew when its owner changes, which would disturb the instances that stay.
		owner = "host-" + i.Addresses[0]
	}
	for _, address := range i.Addresses {
		sh.Entries = append(sh.Entries, providers.Entry{Address: address, Instance: owner})
	}
	if l.State == autoscaling.AttachmentAdding {
		sh.Adding = append(sh.Adding, i.ID)
	}
}

func (s *shares) pool(i *autoscaling.Instance, b *autoscaling.BalancerAttachment) {
	if len(i.Addresses) == 0 {
		return
	}
	sh := s.share(SetKey{Pool, b.Provider, b.Pool})
	ip, port, reached := i.Reach(b.Port)
	if !reached || i.Stopped || i.Step == autoscaling.StepRegister && i.AwaitsMachineCheck() {
		return
	}
	own := s.g.For(i)
	ref := refOf(own, b)
	sh.Targets = append(sh.Targets, providers.Target{
		Instance: string(i.ID), Address: ip, Port: port, Weight: b.Weight,
		Drain: b.State == autoscaling.AttachmentDraining, Unhealthy: isUnhealthy(own, i), Cohort: s.deploy.cohortOf(i),
		Group: string(s.group), GroupPort: cmp.Or(s.g.SpecPort(i, ref), b.Port),
		CheckPath: ref.HealthPath, CheckHost: ref.CheckHost(), CheckTimeout: ref.HealthTimeout, SlowStart: ref.SlowStart,
		Concurrency: ref.Concurrency, QueueTimeout: ref.QueueTimeout,
		Affinity: ref.Affinity, Version: s.deploy.versionOf(i), RequestHeaders: ref.RequestHeaders,
	})
	readsServingSince := ref.SlowStart > 0 || s.g.ScalesToZero()
	if readsServingSince && i.State == autoscaling.InService {
		sh.Targets[len(sh.Targets)-1].ServingSince = i.StateTime.Std().UnixNano()
	}
	switch {
	case b.State == autoscaling.AttachmentAdding:
		sh.Adding = append(sh.Adding, i.ID)
	case b.State == autoscaling.AttachmentDraining:
		sh.Draining = append(sh.Draining, i.ID)
	case i.Step == autoscaling.StepCheck && !b.Healthy:
		sh.Checking = append(sh.Checking, i.ID)
	}
}

// refOf returns the group's settings for the attachment: those with its port, or else the first of its pool.
func refOf(g *autoscaling.Group, b *autoscaling.BalancerAttachment) (found autoscaling.BalancerRef) {
	for _, ref := range g.Balancers {
		if ref.Provider == b.Provider && ref.Pool == b.Pool && (ref.Port == b.Port || found.Pool == "") {
			found = ref
		}
	}
	return found
}

// isUnhealthy reports whether pools should avoid the instance for what they cannot see themselves. Neither the grace
// period nor a suspended process matters: they delay a replacement, and requests cannot wait for that.
func isUnhealthy(g *autoscaling.Group, i *autoscaling.Instance) bool {
	marked := i.Health == autoscaling.HealthUnhealthy
	if i.UnhealthySource() == autoscaling.SourceBalancer && len(i.Balancers) == 1 {
		marked = false // the pool knows, and sees a recovery first
	}
	return marked || i.HostLost || g.IsFailing(i) || i.AwaitsMachineCheck() ||
		assess.Probes(g) && !i.ProbeHealthy && (i.ProbeChecked || i.State == autoscaling.PendingProceed)
}

// Shares returns a group's parts of lists and pools. A new leader reads those of all
// groups before it writes any list or pool: a set with the parts of some groups would
// shut out the instances of the others.
func Shares(r fsm.Reader, group autoscaling.UID) []Share {
	g := r.Group(group)
	s := shares{group: group, g: g}
	for i := range r.InstancesAndJobs(group) {
		s.add(i)
	}
	s.addStandIns(g)
	return s.all()
}

// all returns the shares in a fixed order.
func (s *shares) all() []Share {
	all := make([]Share, 0, len(s.byKey))
	for _, sh := range s.byKey {
		all = append(all, *sh)
	}
	slices.SortFunc(all, func(a, b Share) int { return compareSetKeys(a.Key, b.Key) })
	return all
}
