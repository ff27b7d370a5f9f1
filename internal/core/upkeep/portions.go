package upkeep

import (
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/admission"
	"github.com/asctl/as/internal/core/disruption"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/fsm"
)

// PortionsDue reports whether Portions has something to write.
func PortionsDue(r fsm.Reader, group autoscaling.UID, now autoscaling.Time) bool {
	c := r.Counts(group)
	return c.ToLaunch+c.ToRemove > 0 && oldestWithPortions(r, group, now) != nil
}

// oldestWithPortions returns the oldest activity that can launch or remove more now, or nil.
func oldestWithPortions(r fsm.Reader, group autoscaling.UID, now autoscaling.Time) (oldest *autoscaling.Activity) {
	for a := range r.RunningActivities(group) {
		if a.ToLaunch+a.ToRemove > 0 && !admission.WaitsAtBarrier(r, a, now) {
			oldest = a
		}
	}
	return oldest
}

// Portions returns what the group's oldest unfinished activity has still to launch or to
// remove, as functions that each write a portion, in their order. Launches that need not wait
// begin at once. Victims are picked here, since that takes long in a large group. The caller
// writes the portions one after another and then calls Portions again, until there are none:
// other activities may follow, and the state may have changed meanwhile.
func Portions(r fsm.Reader, platform assess.Platform, group autoscaling.UID, now autoscaling.Time,
	answers disruption.Answers) (portions []func(*fsm.Tx)) {
	oldest := oldestWithPortions(r, group, now)
	if oldest == nil {
		return nil
	}
	id, survey := oldest.ID, SurveyOf(r, r.Group(group), now)
	for left := oldest.ToLaunch; left > 0; left -= assess.Portion {
		portions = append(portions, func(tx *fsm.Tx) {
			if g := tx.Group(group); g != nil {
				admission := AdmissionOf(tx.Reader, g, tx.Now(), survey)
				lifecycle.LaunchNext(tx, id, func(i *autoscaling.Instance) bool { ok, _ := admission.Admit(i); return ok })
			}
		})
	}
	if oldest.ToRemove == 0 {
		return portions
	}
	occupancy := admission.OccupancyOf(r, r.Group(group), now, answers)
	if occupancy.AwaitsAnswers {
		return portions
	}
	victims := admission.PickVictims(r, platform, r.Group(group), oldest, now, occupancy)
	for some := range slices.Chunk(victims, assess.Portion) {
		portions = append(portions, func(tx *fsm.Tx) { lifecycle.RemoveNext(tx, id, some) })
	}
	if len(victims) == 0 {
		portions = append(portions, func(tx *fsm.Tx) { lifecycle.RemoveNext(tx, id, nil) })
	}
	return portions
}
