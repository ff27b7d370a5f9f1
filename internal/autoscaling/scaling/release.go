package scaling

// release is the state of the capacity that a window has held. A window does not scale in, so in a group that has
// nothing else to lower desired, the Scaler does it once when the window ends.
//
//	releaseNone ── windowEnded, settle ──▶ releasePending ── cancel, settle ──▶ releaseNone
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

// settle starts a release whose beginning the Scaler has not seen: a window has set more than the rules need. It ends
// one once desired is down to what rules and schedules ask for, or if something else lowers desired.
func (r *release) settle(f *Fleet, needed int32, scalesIn bool) {
	isTakenOver := scalesIn || f.Handover.IsTaken
	isDone := f.Desired <= max(f.Min, needed, f.Handover.Scheduled)
	switch {
	case isTakenOver || isDone:
		*r = releaseNone
	case f.FromWindow > needed:
		*r = releasePending
	}
}
