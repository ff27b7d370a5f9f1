package simulate

import (
	"cmp"
	"errors"
	"slices"
	"time"

	"github.com/asctl/as/internal/autoscaling"
)

// Candidate is a group with what scales it. The records have their defaults filled in.
type Candidate struct {
	Name   string
	Group  autoscaling.GroupSpec
	Rules  []*autoscaling.Rule
	Alarms []*autoscaling.AlarmTask
	Tasks  []*autoscaling.ScheduledTask
	// Hosts is the host group under the group, or nil. Template then says what an instance needs of a host.
	// Its StopTimeout is for a run of Work.
	Hosts    *autoscaling.GroupSpec
	Template autoscaling.Template
}

// workload checks the candidate, and returns the trace in the steps that it needs.
func (c Candidate) workload(t Trace, o Options) (*Workload, error) {
	if err := c.validate(); err != nil {
		return nil, err
	}
	if err := c.validateHosts(o.Hosts); err != nil {
		return nil, err
	}
	if err := o.Queue.validate(); err != nil {
		return nil, err
	}
	w, err := NewWorkload(t, o, c.step())
	if err != nil {
		return nil, err
	}
	return w, c.validateQueue(w)
}

// validate refuses what a server would refuse. Its errors have no field, since that is for options.
func (c Candidate) validate() error {
	refuse := func(kind, id string, err error) error {
		return autoscaling.Errorf(autoscaling.InvalidArgument, "%s %s: %v", kind, id, err)
	}
	if g := c.Group; g.Min < 0 || g.Min > g.Max {
		return refuse("group", c.Name, autoscaling.FieldErrorf("min_size", "%d is not between 0 and max_size %d", g.Min, g.Max))
	}
	for _, r := range c.Rules {
		metric, _ := r.Measures()
		if err := cmp.Or(autoscaling.ValidateRule(r), checkReplayable(metric, r.Disabled)); err != nil {
			return refuse("rule", r.ID, err)
		}
	}
	for _, a := range c.Alarms {
		if err := cmp.Or(c.validateAlarm(a), checkReplayable(&a.Metric, a.Disabled)); err != nil {
			return refuse("alarm task", a.ID, err)
		}
	}
	for _, t := range c.Tasks {
		if err := c.validateTask(t); err != nil {
			return refuse("scheduled task", t.ID, err)
		}
	}
	return nil
}

// checkReplayable refuses a formula that would be evaluated. m may be nil.
func checkReplayable(m *autoscaling.Metric, isDisabled bool) error {
	if m.HasFormula() && !isDisabled {
		return errors.New("a formula cannot be replayed, since a trace has one series: simulate a copy with a plain metric")
	}
	return nil
}

func (c Candidate) validateAlarm(a *autoscaling.AlarmTask) error {
	if err := autoscaling.ValidateAlarm(a); err != nil {
		return err
	}
	for _, id := range a.Rules {
		if err := c.checkTriggered("rules", id); err != nil {
			return err
		}
	}
	return autoscaling.ValidateCondition(a)
}

func (c Candidate) validateTask(t *autoscaling.ScheduledTask) error {
	if err := autoscaling.ValidateSchedule(t); err != nil || t.Rule == "" {
		return err
	}
	if rule := c.rule(t.Rule); rule != nil && rule.Step != nil {
		return autoscaling.FieldErrorf("rule", "%s is a step rule, which needs the value of an alarm", t.Rule)
	}
	return c.checkTriggered("rule", t.Rule)
}

func (c Candidate) checkTriggered(field, id string) error {
	switch rule := c.rule(id); {
	case rule == nil:
		return autoscaling.FieldErrorf(field, "the group has no rule %s", id)
	case rule.IsContinuous():
		return autoscaling.FieldErrorf(field, "%s is a continuous rule, which no task executes", id)
	}
	return nil
}

// rule returns nil if there is none with the id.
func (c Candidate) rule(id string) *autoscaling.Rule {
	if n := slices.IndexFunc(c.Rules, func(r *autoscaling.Rule) bool { return r.ID == id }); n >= 0 {
		return c.Rules[n]
	}
	return nil
}

// step returns the longest step up to DefaultStep that divides all periods, in whole seconds.
func (c Candidate) step() time.Duration {
	var common int64 // the greatest common divisor; 0 has every divisor
	add := func(period time.Duration) {
		for seconds := int64(period / time.Second); seconds > 0; {
			common, seconds = seconds, common%seconds
		}
	}
	for _, r := range c.Rules {
		if _, period := r.Measures(); !r.Disabled {
			add(period)
		}
	}
	for _, a := range c.Alarms {
		if !a.Disabled {
			add(a.Period)
		}
	}
	seconds := int64(DefaultStep / time.Second)
	for common%seconds != 0 { // ends at 1
		seconds--
	}
	return time.Duration(seconds) * time.Second
}

// followsLoad reports whether the group's size depends on a metric.
func (c Candidate) followsLoad() bool {
	return c.CanSweep() || slices.ContainsFunc(c.Alarms, func(a *autoscaling.AlarmTask) bool { return !a.Disabled })
}
