package lifecycle

import (
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/fsm"
)

// FitInstance makes the instance's balancers and access lists those that its group has
// now. It reports whether they differed. c is the caller's own copy.
func FitInstance(r fsm.Reader, now autoscaling.Time, g *autoscaling.Group, c *autoscaling.Instance) bool {
	balancers := fitBalancers(balancersWanted(r, g, c), g, c)
	lists := FitAccessLists(g, c)
	if !balancers && !lists {
		return false
	}
	if until := drainUntil(now, c); until != 0 {
		c.Deadline = until
	}
	return true
}

// FitLaunchPorts moves a launching instance to the ports that its version has now, and reports whether they differed. A
// deploy may launch it between the writes of the configuration and of the group. c is the caller's own copy.
func FitLaunchPorts(r fsm.Reader, g *autoscaling.Group, c *autoscaling.Instance) (moved bool) {
	var has []autoscaling.BalancerRef
	for _, b := range c.Balancers {
		has = append(has, autoscaling.BalancerRef{Provider: b.Provider, Pool: b.Pool, Port: b.Port})
	}
	wanted := balancersWanted(r, g, c)
	for n, from := range autoscaling.EntryOrigins(has, wanted) {
		if from >= 0 && has[from].Port != wanted[n].Port {
			c.Balancers, moved = slices.Clone(c.Balancers), true
			b := &c.Balancers[from]
			b.Port, b.Checked, b.Healthy = wanted[n].Port, false, false
		}
	}
	return moved
}

// balancersWanted returns the group's balancers with the ports that they have for the
// instance.
func balancersWanted(r fsm.Reader, g *autoscaling.Group, c *autoscaling.Instance) []autoscaling.BalancerRef {
	if c.ID.IsJob() {
		return nil
	}
	v := r.ConfigurationVersion(c.Configuration, c.Version)
	if v == nil { // attached: it keeps the port that it came with, else takes that of a launch
		v, _ = assess.ResolveConfiguration(r, g)
	}
	wanted := slices.Clone(g.For(c).Balancers)
	for n, b := range wanted {
		at := slices.IndexFunc(c.Balancers, func(a autoscaling.BalancerAttachment) bool {
			return a.Provider == b.Provider && a.Pool == b.Pool
		})
		switch {
		case b.Port == 0 && c.Origin == autoscaling.OriginAttached && at >= 0:
			wanted[n].Port = c.Balancers[at].Port
		case v != nil:
			wanted[n].Port = assess.TargetPort(b, v)
		}
	}
	return wanted
}

// fitBalancers registers the instance with the wanted balancers and drains it from the
// others. It reports whether anything changed.
func fitBalancers(wanted []autoscaling.BalancerRef, g *autoscaling.Group, c *autoscaling.Instance) bool {
	if assess.Suspends(g, autoscaling.ProcessLoadBalancer) {
		// An instance that comes back now, like one that is launched now, stays
		// unregistered when the process is resumed.
		left := assess.HasBalancerIn(c, autoscaling.AttachmentRemoved)
		setBalancers(c, autoscaling.AttachmentPending, autoscaling.AttachmentRemoved)
		return drainLeftPools(g, c) || left
	}
	next := make([]autoscaling.BalancerAttachment, 0, len(wanted))
	for _, b := range c.Balancers {
		at := slices.IndexFunc(wanted, func(r autoscaling.BalancerRef) bool {
			return r.Provider == b.Provider && r.Pool == b.Pool && r.Port == b.Port
		})
		switch {
		case at >= 0:
			b.Weight, b.DrainTimeout = wanted[at].Weight, wanted[at].DrainTimeout
			if b.State == autoscaling.AttachmentDraining || b.State == autoscaling.AttachmentRemoving ||
				b.State == autoscaling.AttachmentRemoved {
				b.State, b.Checked, b.Healthy = autoscaling.AttachmentAdding, false, false
			}
		case b.State == autoscaling.AttachmentAdding || b.State == autoscaling.AttachmentActive:
			b.State = autoscaling.AttachmentDraining
		case b.State == autoscaling.AttachmentPending || b.State == autoscaling.AttachmentRemoved:
			continue
		}
		next = append(next, b)
	}
	for _, r := range wanted {
		if !slices.ContainsFunc(next, func(b autoscaling.BalancerAttachment) bool {
			return r.Provider == b.Provider && r.Pool == b.Pool && r.Port == b.Port
		}) {
			next = append(next, autoscaling.BalancerAttachment{
				Provider: r.Provider, Pool: r.Pool, Port: r.Port, Weight: r.Weight, DrainTimeout: r.DrainTimeout,
				State: autoscaling.AttachmentAdding,
			})
		}
	}
	if slices.Equal(next, c.Balancers) {
		return false
	}
	c.Balancers = next
	return true
}

// drainLeftPools drains the instance from the pools that its group does not name, whose requests belong to other
// groups. It reports whether there were any.
func drainLeftPools(g *autoscaling.Group, c *autoscaling.Instance) (drained bool) {
	for n, b := range c.Balancers {
		registered := b.State == autoscaling.AttachmentAdding || b.State == autoscaling.AttachmentActive
		pool := autoscaling.BalancerRef{Provider: b.Provider, Pool: b.Pool}
		if registered && !slices.ContainsFunc(g.Balancers, pool.SamePool) {
			c.Balancers = slices.Clone(c.Balancers)
			c.Balancers[n].State, drained = autoscaling.AttachmentDraining, true
		}
	}
	return drained
}

// FitAccessLists makes the instance's access lists those that its group has now. An instance
// that is leaving joins no further ones. FitAccessLists reports whether anything changed.
func FitAccessLists(g *autoscaling.Group, c *autoscaling.Instance) bool {
	if c.RunsInInstance() { // it has the address of its instance
		return false
	}
	next := make([]autoscaling.AccessListAttachment, 0, len(g.AccessLists))
	for _, l := range c.AccessLists {
		wanted := slices.Contains(g.AccessLists, autoscaling.AccessListRef{Provider: l.Provider, List: l.List})
		switch {
		case wanted && l.State != autoscaling.AttachmentActive && !c.State.LeavingForGood():
			l.State = autoscaling.AttachmentAdding
		case wanted:
		case l.State == autoscaling.AttachmentAdding || l.State == autoscaling.AttachmentActive:
			l.State = autoscaling.AttachmentRemoving
		case l.State == autoscaling.AttachmentPending || l.State == autoscaling.AttachmentRemoved:
			continue
		}
		next = append(next, l)
	}
	for _, r := range g.AccessLists {
		if !c.State.LeavingForGood() && !slices.ContainsFunc(next, func(l autoscaling.AccessListAttachment) bool {
			return l.Provider == r.Provider && l.List == r.List
		}) {
			next = append(next, autoscaling.AccessListAttachment{Provider: r.Provider, List: r.List,
				State: autoscaling.AttachmentAdding})
		}
	}
	if slices.Equal(next, c.AccessLists) {
		return false
	}
	c.AccessLists = next
	return true
}

// drainUntil returns when the longest drain of an instance in service ends; 0: none is
// running.
func drainUntil(now autoscaling.Time, c *autoscaling.Instance) autoscaling.Time {
	until := autoscaling.Time(0)
	for _, b := range c.Balancers {
		if b.State == autoscaling.AttachmentDraining {
			until = max(until, now.Add(assess.DrainTimeout(b)))
		}
	}
	return until
}

// ForgetRemovedAttachments drops the attachments that an instance in service or on
// standby has been taken out of. An instance on standby keeps its balancers, since it
// comes back to them.
func ForgetRemovedAttachments(c *autoscaling.Instance) {
	if c.State != autoscaling.InService && c.State != autoscaling.Standby {
		return
	}
	if c.State == autoscaling.InService && assess.HasBalancerIn(c, autoscaling.AttachmentRemoved) {
		c.Balancers = slices.DeleteFunc(slices.Clone(c.Balancers), func(b autoscaling.BalancerAttachment) bool {
			return b.State == autoscaling.AttachmentRemoved
		})
	}
	if assess.HasAccessListIn(c, autoscaling.AttachmentRemoved) {
		c.AccessLists = slices.DeleteFunc(slices.Clone(c.AccessLists), func(l autoscaling.AccessListAttachment) bool {
			return l.State == autoscaling.AttachmentRemoved
		})
	}
	if !assess.HasBalancerIn(c, autoscaling.AttachmentDraining) {
		c.Deadline = 0
	}
}

// SkipDrainsWithoutTarget takes the instance out of the pools that it drains from although it has no endpoint for their
// port. They have no target for it, so they would never report it as drained. c is the caller's own copy.
func SkipDrainsWithoutTarget(c *autoscaling.Instance) {
	for n, b := range c.Balancers {
		if _, _, reached := c.Reach(b.Port); !reached && b.State == autoscaling.AttachmentDraining {
			c.Balancers = slices.Clone(c.Balancers)
			c.Balancers[n].State = autoscaling.AttachmentRemoving
		}
	}
}
