package scaling

import "github.com/asctl/as/internal/autoscaling"

// NextRun returns the task's first run strictly after the instant, or Never. The
// runs follow from the task alone and not from when NextRun is called, so a node
// that was down computes the same ones.
func NextRun(t *autoscaling.ScheduledTask, after autoscaling.Time) (autoscaling.Time, error) {
	if t.Cron == "" {
		if t.StartTime > after {
			return t.StartTime, nil
		}
		return autoscaling.Never, nil
	}
	c, err := autoscaling.ParseCron(t.Cron, t.TimeZone)
	if err != nil {
		return autoscaling.Never, err
	}
	if t.RunAtStart && t.StartTime > after {
		return t.StartTime, nil
	}
	// A run at StartTime itself counts.
	run := c.Next(max(after, t.StartTime-1))
	if t.EndTime != autoscaling.Never && run > t.EndTime {
		return autoscaling.Never, nil
	}
	return run, nil
}

// DueRuns is the result of Due.
type DueRuns struct {
	// Run is the newest due run that may still start; Never if all are too late.
	Run autoscaling.Time
	// Missed is the newest due run that was skipped; Never if none was.
	Missed autoscaling.Time
	// Next is the first run that is not due yet; Never if there is none.
	Next autoscaling.Time
}

// Due examines the runs from cursor, which is a run of the task and not after now,
// until now. The newest run whose launch window is still open is to start, once;
// older ones are missed.
//
// The search skips runs whose window has closed. It is bounded, since a window is
// at most a day.
func Due(t *autoscaling.ScheduledTask, cursor, now autoscaling.Time) (DueRuns, error) {
	window := max(t.LaunchWindow, autoscaling.LaunchSlack)
	var d DueRuns
	run := cursor
	if now > cursor.Add(window) {
		d.Missed = cursor
		next, err := NextRun(t, max(cursor, now.Add(-window)-1))
		if err != nil {
			return DueRuns{}, err
		}
		run = next
	}
	for run != autoscaling.Never && run <= now {
		if d.Run != autoscaling.Never {
			d.Missed = d.Run
		}
		d.Run = run
		next, err := NextRun(t, run)
		if err != nil {
			return DueRuns{}, err
		}
		run = next
	}
	d.Next = run
	return d, nil
}

// CheckRunsLeft returns an error if no run of a valid task can start any more.
func CheckRunsLeft(t *autoscaling.ScheduledTask, now autoscaling.Time) error {
	if t.Cron == "" {
		if now > t.StartTime.Add(t.LaunchWindow) {
			return autoscaling.FieldErrorf("start_time", "%s and its launch window of %s have passed", t.StartTime, t.LaunchWindow)
		}
		return nil
	}
	next, err := NextRun(t, now)
	if err == nil && next == autoscaling.Never {
		return autoscaling.FieldErrorf("end_time", "schedule %q has no run before %s", t.Cron, t.EndTime)
	}
	return err
}
