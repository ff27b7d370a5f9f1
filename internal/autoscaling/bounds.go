package autoscaling

// Usage is the capacity that a group's live instances use of its runaway bound.
type Usage struct {
	// Bound is the capacity of the counted instances and of those that never
	// served and are not yet confirmed deleted.
	Bound int32
	// LeavingServed is the capacity of the instances that have served and are
	// leaving for good, and of those that were given up with their host, were set aside, linger, or have
	// served and have a removal deadline.
	LeavingServed int32
	// Finishing is the part of LeavingServed whose machines run only to end their tasks.
	Finishing int32
}

// Add adds an instance. Instances on standby do not use the bound, and the warm pool has its own: WarmBound.
func (u *Usage) Add(i *Instance) {
	switch {
	case i.State.Final(), i.Warm:
	case i.IsFinishing():
		u.LeavingServed += i.Capacity()
		u.Finishing += i.Capacity()
	case i.HostLost, i.IsSetAside(), i.lingers(), i.Served && i.RemovalDeadline() != nil:
		u.LeavingServed += i.Capacity()
	case i.State.Counted() || !i.Served:
		u.Bound += i.Capacity()
	case i.State.LeavingForGood():
		u.LeavingServed += i.Capacity()
	}
}

// lingers reports whether an instance that has never served leaves as slowly as the user's settings allow, through a hook
// or a long stop timeout. It must not use up the surge for that long.
func (i *Instance) lingers() bool {
	if i.Served || !i.State.LeavingForGood() {
		return false
	}
	isStopped := i.Step == StepStop
	for e := range i.Timeline.All() {
		if e.State == TerminatingWait {
			return true
		}
		isStopped = isStopped || e.Step == StepStop
	}
	return isStopped && i.StopTimeout > DefaultStopTimeout
}

// HasTooManyLeaving reports whether launches wait for leaving instances. Up to max_size of those that are finishing do not
// count, so that long tasks stop no repair and no rollback.
func (u Usage) HasTooManyLeaving(g *GroupSpec) bool {
	return u.LeavingServed-min(u.Finishing, g.Max) > g.Max
}

// Room returns how much capacity may be launched now. waiting reports whether
// launches must wait for machines that are being deleted.
//
// The bound holds even if every new machine is broken: an instance that never
// served is in one of the two sums until its machine is confirmed deleted.
func (u Usage) Room(g *GroupSpec) (room int32, waiting bool) {
	bound := g.Max + g.Surge()
	if u.HasTooManyLeaving(g) && !g.FailsOver() { // such a group leaves at most one machine on each lost host
		return 0, true
	}
	return max(0, bound-u.Bound), u.Bound >= bound
}
