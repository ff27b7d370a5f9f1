package autoscaling

// ValidateSchedule checks the settings of a scheduled task. Package control, which
// knows the time, checks whether a single run can still start.
func ValidateSchedule(t *ScheduledTask) error {
	if err := checkRange("launch_window", t.LaunchWindow, 0, maxDuration); err != nil {
		return err
	}
	if t.StartTime < 0 || t.EndTime < 0 {
		return FieldErrorf("start_time", "must not be before 1970")
	}
	if t.RunAtStart && t.StartTime == Never {
		return FieldErrorf("start_time", "is required with run_at_start")
	}
	if _, err := ParseZone(t.TimeZone); err != nil {
		return FieldErrorf("time_zone", "%v", err)
	}
	if t.Cron == "" {
		switch {
		case t.StartTime == Never:
			return FieldErrorf("start_time", "is required if cron is empty")
		case t.EndTime != Never:
			return FieldErrorf("end_time", "must be empty without cron: the task runs once")
		}
	} else {
		if _, err := ParseCron(t.Cron, t.TimeZone); err != nil {
			return FieldErrorf("cron", "%v", err)
		}
		if t.EndTime != Never && t.EndTime < t.StartTime {
			return FieldErrorf("end_time", "%s is before start_time %s", t.EndTime, t.StartTime)
		}
	}
	switch scales := t.Rule != "" || t.Capacity != nil; {
	case t.Job != nil && scales:
		return FieldErrorf("job", "must be empty if rule or capacity is set")
	case t.Job != nil:
		return ValidateJob("job.", t.Job)
	case !scales:
		return FieldErrorf("rule", "is required, unless capacity or job is set")
	case t.Rule != "" && t.Capacity != nil:
		return FieldErrorf("capacity", "must be empty if rule is set")
	case t.Capacity != nil:
		return checkCapacity(t.Capacity)
	}
	return nil
}

func checkCapacity(c *Capacity) error {
	if c.Min == nil && c.Desired == nil && c.Max == nil {
		return FieldErrorf("capacity", "must set at least one size")
	}
	for _, s := range []struct {
		field string
		size  *int32
	}{{"capacity.min_size", c.Min}, {"capacity.desired_capacity", c.Desired}, {"capacity.max_size", c.Max}} {
		if s.size != nil {
			if err := checkRange(s.field, *s.size, 0, MaxSize); err != nil {
				return err
			}
		}
	}
	switch {
	case c.Min != nil && c.Max != nil && *c.Min > *c.Max:
		return FieldErrorf("capacity.min_size", "%d is above max_size %d", *c.Min, *c.Max)
	case c.Desired != nil && c.Min != nil && *c.Desired < *c.Min:
		return FieldErrorf("capacity.desired_capacity", "%d is below min_size %d", *c.Desired, *c.Min)
	case c.Desired != nil && c.Max != nil && *c.Desired > *c.Max:
		return FieldErrorf("capacity.desired_capacity", "%d is above max_size %d", *c.Desired, *c.Max)
	}
	return nil
}
