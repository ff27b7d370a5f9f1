package autoscaling

// SingleUseStatus is what a single-use group knows of its tasks.
type SingleUseStatus struct {
	// Finished is the capacity of all instances that have finished. FinishTime is when the last one was removed: an
	// earlier sample may still count its task.
	Finished   int64 `cbor:"1,keyasint,omitempty"`
	FinishTime Time  `cbor:"2,keyasint,omitempty" time:"since"`
	// BriefEntryTime is when the newest instance entered service that has finished too soon to prove that it worked.
	BriefEntryTime Time `cbor:"3,keyasint,omitempty" time:"since"`
	// FutileWaves counts the waves of instances in a row that have finished while the backlog stayed as it was.
	// FutileTime is when the last one was counted.
	FutileWaves int32 `cbor:"4,keyasint,omitempty"`
	FutileTime  Time  `cbor:"5,keyasint,omitempty" time:"since"`
	// IsIdle is set while the metric of each load rule has been 0 for its idle_after.
	IsIdle bool `cbor:"6,keyasint,omitempty"`
	// Metrics is a hash of what the load rules read. MetricsTime is when that last changed.
	Metrics     uint64 `cbor:"7,keyasint,omitempty"`
	MetricsTime Time   `cbor:"8,keyasint,omitempty" time:"since"`
}

// Uses returns the status of a single-use group. It is zero for any other.
func (g *Group) Uses() SingleUseStatus {
	if !g.SingleUse || g.SingleUseStatus == nil {
		return SingleUseStatus{}
	}
	return *g.SingleUseStatus
}

// ChangeUses gives the caller's own copy of a group a changed status, and reports whether that differs.
func (g *Group) ChangeUses(change func(*SingleUseStatus)) bool {
	own := g.Uses()
	change(&own)
	if !g.SingleUse || own == g.Uses() {
		return false
	}
	g.SingleUseStatus = &own
	return true
}

func checkSingleUse(g *GroupSpec) error {
	switch {
	case !g.SingleUse:
		return nil
	case g.Exclusive:
		return FieldErrorf("single_use", "cannot be combined with exclusive")
	case g.HostGroup != nil:
		return FieldErrorf("single_use", "must not be set in a host group: set it in the groups that run on its hosts")
	case g.BusyCheck == nil && g.MaxInstanceLifetime == 0:
		return FieldErrorf("single_use", "needs a busy_check or a max_instance_lifetime, or an instance that hangs would stay for ever")
	case len(g.RolloutOrDefault().Checkpoints) > 0:
		return FieldErrorf("rollout.checkpoints", "cannot be combined with single_use, whose instances do not last; use rollout.canaries")
	}
	return nil
}
