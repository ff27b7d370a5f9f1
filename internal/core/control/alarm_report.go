package control

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/autoscaling/scaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/fsm"
)

// AlarmReport is the result of an alarm's evaluation.
type AlarmReport struct {
	Group      autoscaling.UID
	ID         string
	Evaluation scaling.AlarmEvaluation
	// HoldScaleIn holds rules that would make the group smaller, for example just after a
	// change of leader or when part of the window has no data. A later report executes
	// them.
	HoldScaleIn bool
	// OtherValues are the newest datapoints of the group's other alarms that have step rules, by id.
	OtherValues map[string]float64
}

// AlarmReportDue reports whether ReportAlarm has something to write: the state differs,
// or the rules are to be executed again. The scheduler checks that first, so that the
// writer gets no empty functions. The evaluation needs its Reason only if it is Blind.
func AlarmReportDue(r fsm.Reader, req AlarmReport, now autoscaling.Time) bool {
	g, a := r.Group(req.Group), r.AlarmTask(req.Group, req.ID)
	if g == nil || a == nil || g.State == autoscaling.GroupDeleting || a.Disabled || req.Evaluation.Undecided {
		return false
	}
	return req.Evaluation.State != a.State || hasNewCause(a, req) || isRequestDue(a, now) && !isRequestHeld(r, g, a, req, now)
}

// hasNewCause reports whether the reason for which an alarm has no data has changed. Other
// reasons consist of datapoints, which are not worth an entry of the log each.
func hasNewCause(a *autoscaling.AlarmTask, req AlarmReport) bool {
	return a.State == autoscaling.AlarmInsufficientData && req.Evaluation.State == a.State &&
		(a.Blind != req.Evaluation.Blind || a.Blind && a.StateReason != req.Evaluation.Reason)
}

// isRequestDue reports whether an alarm in state ALARM executes its rules now: when it
// enters the state, and again after each period.
func isRequestDue(a *autoscaling.AlarmTask, now autoscaling.Time) bool {
	return len(a.Rules) > 0 && a.State == autoscaling.AlarmAlarm && (a.RequestTime == 0 || now >= a.RequestTime.Add(a.Period))
}

// isRequestHeld reports whether the alarm's rules would make the group smaller and are held: by
// HoldScaleIn, or because another alarm in ALARM wants at least the present capacity.
func isRequestHeld(r fsm.Reader, g *autoscaling.Group, a *autoscaling.AlarmTask, req AlarmReport, now autoscaling.Time) bool {
	return AlarmScalesIn(r, g, a, req, now) && (req.HoldScaleIn || isOutvoted(r, g, req, now))
}

// ReportAlarm records the alarm's state. It executes the alarm's rules when the alarm
// enters ALARM, and again after each period that it stays there. An alarm that is gone
// or disabled, or whose group is being deleted, is left alone.
//
// Missing data neither ends a breach nor begins another one: an alarm that returns to
// ALARM from INSUFFICIENT_DATA executes its rules only when the period is over.
func (o Operations) ReportAlarm(tx *fsm.Tx, req AlarmReport) error {
	if !AlarmReportDue(tx.Reader, req, tx.Now()) {
		return nil
	}
	g, was := tx.Group(req.Group), tx.AlarmTask(req.Group, req.ID)
	a := *was
	a.StateReason, a.Blind = req.Evaluation.Reason, req.Evaluation.Blind
	if a.State != req.Evaluation.State {
		a.State, a.StateTime = req.Evaluation.State, tx.Now()
		failsRefresh := a.State == autoscaling.AlarmAlarm && a.FailsRefresh
		beginsInRefresh := failsRefresh && g.Refresh.MayHaveRaised(&a, tx.Now())
		a.BeganInRefresh = beginsInRefresh || was.BlamesRefresh(tx.Now())
		if a.State == autoscaling.AlarmOK {
			a.RequestTime = 0
			a.BeganInRefresh = false
		}
		e := assess.GroupEvent(g, autoscaling.EventAlarmState, a.ID, a.StateReason)
		e.Details = autoscaling.NewDetails("from", string(was.State), "to", string(a.State))
		tx.Emit(e)
	}
	var rule *autoscaling.Rule
	if isRequestDue(&a, tx.Now()) && !isRequestHeld(tx.Reader, g, &a, req, tx.Now()) {
		rule, _ = ruleToRequest(tx.Reader, g, &a, req, tx.Now())
		a.RequestTime = tx.Now()
	}
	if a.State != was.State || a.RequestTime != was.RequestTime || hasNewCause(was, req) {
		tx.PutAlarmTask(&a)
	}
	if rule == nil {
		return nil
	}
	_, err := o.ExecuteRule(tx, ExecuteRuleRequest{
		Name:    ChildName{g.Namespace, g.ID, rule.ID},
		Trigger: autoscaling.TriggerAlarm,
		Source:  autoscaling.AlarmTaskARI(tx.ClusterName(), g.Namespace, g.ID, a.ID),
		Why:     a.StateReason,

		MetricValue: req.value(a.ID), BreachThreshold: &a.Threshold, comparison: a.Comparison,
	})
	return err
}

// WhyBlind returns why an alarm of the group has no datapoint at all. The note stays
// the same as long as the cause does.
func WhyBlind(r fsm.Reader, g *autoscaling.Group, a *autoscaling.AlarmTask, now autoscaling.Time) note.Note {
	none := note.NoSamples(a.Metric.Source, a.Metric.Series(), a.Window())
	if a.Metric.Source != autoscaling.MetricSourceProvider {
		return none
	}
	serving, until := 0, autoscaling.Never
	for i := range r.Instances(g.UID) {
		if i.State != autoscaling.InService {
			continue
		}
		if i.WarmUntil <= now {
			return none
		}
		serving++
		until = autoscaling.Earliest(until, i.WarmUntil)
	}
	if serving == 0 {
		return note.NoneMeasured()
	}
	return note.AllWarmUp(serving, until)
}
