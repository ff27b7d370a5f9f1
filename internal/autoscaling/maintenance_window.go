package autoscaling

import (
	"math"
	"sync"
	"time"
)

// maxMaintenanceGap is the longest time from the end of a maintenance window to the start of the next one.
const maxMaintenanceGap = 32 * 24 * time.Hour

// MaintenanceWindow says when replacements for age and by zone rebalancing may begin. It opens at each run of Cron,
// and is closed again after Duration.
type MaintenanceWindow struct {
	Cron     string        `cbor:"1,keyasint,omitempty"`
	TimeZone string        `cbor:"2,keyasint,omitempty"`
	Duration time.Duration `cbor:"3,keyasint,omitempty"`
}

// OpenFrom returns the first instant, at or after t, at which the window is open: t itself if it is open then, or if w is nil.
// Never stays Never.
func (w *MaintenanceWindow) OpenFrom(t Time) Time {
	if w == nil || t == Never {
		return t
	}
	starts, err := w.starts()
	if err != nil {
		return t // ValidateGroup has refused it
	}
	return max(t, starts.Next(t.Add(-w.Duration)))
}

// windowZones has the zones of stored windows by name, since loading one reads a file.
var windowZones sync.Map

func (w *MaintenanceWindow) starts() (Cron, error) {
	if zone, ok := windowZones.Load(w.TimeZone); ok {
		return parseCronIn(w.Cron, zone.(*time.Location))
	}
	starts, err := ParseCron(w.Cron, w.TimeZone)
	if err == nil {
		windowZones.Store(w.TimeZone, starts.zone)
	}
	return starts, err
}

func checkMaintenanceWindow(g *GroupSpec) error {
	w := g.MaintenanceWindow
	if w == nil {
		return nil
	}
	if g.SingleUse {
		return Errorf(InvalidArgument, "cannot be combined with single_use, where max_instance_lifetime bounds a task: remove one of them")
	}
	starts, err := parseWindowStarts(w.Cron, w.TimeZone)
	if err != nil {
		return err
	}
	if w.Duration == 0 {
		return FieldErrorf("duration", "is required, and must be at least 1m")
	}
	if err := checkRange("duration", w.Duration, time.Minute, maxWindowDuration); err != nil {
		return err
	}
	if gap := starts.longestInterval() - w.Duration; gap > maxMaintenanceGap {
		return FieldErrorf("cron", "%q leaves up to %.0f days between two windows, and the limit is %.0f: let it open more often",
			w.Cron, math.Ceil(gap.Hours()/24), maxMaintenanceGap.Hours()/24)
	}
	return nil
}
