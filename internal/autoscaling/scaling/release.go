package scaling

// release is the state of the capacity that a window has held. A window does not scale in, so in a group that has
// nothing else to lower desired, the Scaler does it once when the window ends.
//
//	releaseNone ── windowEnded ──▶ releasePending ── cancel, settle ──▶ releaseNone
type release uint8

const (
	releaseNone release = iota
	releasePending
)

// windowEnded starts a release, unless another party has just set desired: a task that runs at the window's end has
// taken over, even if that was its last run.
func (r *release) windowEnded(desiredWasSet bool) {
	if !desiredWasSet {
		*r = releasePending
	}
}

// cancel drops a release, because the rules have changed or another party has set desired.
func (r *release) cancel() { *r = releaseNone }

// settle ends a release once desired is down to what the rules need, or if a metric or a task sets the size.
func (r *release) settle(f *Fleet, needed int32, hasMetric bool) {
	isTakenOver := hasMetric || f.HasTasks
	isDone := f.Desired <= max(f.Min, needed)
	if isTakenOver || isDone {
		*r = releaseNone
	}
}
