package scheduler

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/fsm"
)

// groupMetrics collects gauges of all groups, their alarms and their rules. Only the
// leader exposes them, so that sums over all nodes are right.
type groupMetrics struct {
	scheduler *Scheduler
	gauges    []groupGauge
	alarm     *prometheus.Desc
	rules     ruleGauges
	traffic   trafficGauges
}

// groupGauge is one number of a group.
type groupGauge struct {
	desc  *prometheus.Desc
	value func(*autoscaling.Group, fsm.Counts) int32
}

func newGroupMetrics(s *Scheduler) *groupMetrics {
	gauge := func(name, help string, value func(*autoscaling.Group, fsm.Counts) int32) groupGauge {
		return groupGauge{prometheus.NewDesc("autoscaling_group_"+name, help, []string{"namespace", "group"}, nil), value}
	}
	return &groupMetrics{
		scheduler: s,
		gauges: []groupGauge{
			gauge("desired", "Desired capacity of the group.",
				func(g *autoscaling.Group, _ fsm.Counts) int32 { return g.Desired }),
			gauge("min", "Lower bound of the desired capacity.",
				func(g *autoscaling.Group, _ fsm.Counts) int32 { return g.Min }),
			gauge("max", "Upper bound of the desired capacity.",
				func(g *autoscaling.Group, _ fsm.Counts) int32 { return g.Max }),
			gauge("in_service", "Instances that serve.",
				func(_ *autoscaling.Group, c fsm.Counts) int32 { return c.ByState[autoscaling.InService] }),
			gauge("pending", "Instances that are being launched.",
				func(_ *autoscaling.Group, c fsm.Counts) int32 { return assess.LaunchingCount(c) }),
			gauge("unhealthy", "Instances that exist and are unhealthy.",
				func(_ *autoscaling.Group, c fsm.Counts) int32 { return c.Unhealthy }),
		},
		alarm: prometheus.NewDesc("autoscaling_alarm_state", "1 for the state that the alarm task is in, 0 for the others.",
			[]string{"namespace", "group", "alarm_task", "state"}, nil),
		rules:   newRuleGauges(),
		traffic: newTrafficGauges(),
	}
}

func (m *groupMetrics) Describe(c chan<- *prometheus.Desc) {
	for _, g := range m.gauges {
		c <- g.desc
	}
	c <- m.alarm
	c <- m.rules.recommendation
	c <- m.rules.value
	c <- m.rules.load
	c <- m.rules.state
	for _, desc := range m.traffic {
		c <- desc
	}
}

func (m *groupMetrics) Collect(c chan<- prometheus.Metric) {
	if !m.scheduler.leading.Load() {
		return
	}
	view := m.scheduler.State.View()
	for g := range view.Groups("") {
		counts := view.Counts(g.UID)
		for _, gauge := range m.gauges {
			c <- prometheus.MustNewConstMetric(gauge.desc, prometheus.GaugeValue, float64(gauge.value(g, counts)), g.Namespace, g.ID)
		}
		m.rules.collect(c, view.Reader, g, m.scheduler.RuleStatuses(g.UID))
		m.traffic.collect(c, m.scheduler.Samples, g, m.scheduler.Now())
		for a := range view.AlarmTasks(g.UID) {
			for _, state := range []autoscaling.AlarmState{autoscaling.AlarmOK, autoscaling.AlarmAlarm, autoscaling.AlarmInsufficientData} {
				value := 0.0
				if a.State == state {
					value = 1
				}
				c <- prometheus.MustNewConstMetric(m.alarm, prometheus.GaugeValue, value, g.Namespace, g.ID, a.ID, string(state))
			}
		}
	}
}
