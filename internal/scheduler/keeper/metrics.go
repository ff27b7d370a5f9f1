package keeper

import (
	"cmp"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/backups"
)

// Metrics collects gauges of the saved volumes. Only the leader exposes them.
type Metrics struct {
	state State
	now   func() autoscaling.Time
	leads func() bool

	backupAge, overdue, trialAge, trialFailed *prometheus.Desc
}

// NewMetrics returns a collector.
func NewMetrics(state State, now func() autoscaling.Time, leads func() bool) *Metrics {
	labels := []string{"namespace", "volume"}
	return &Metrics{
		state: state, now: now, leads: leads,
		backupAge: prometheus.NewDesc("autoscaling_volume_backup_age_seconds",
			"Age of the volume's last backup, or without one of its schedule.", labels, nil),
		overdue: prometheus.NewDesc("autoscaling_volume_backup_overdue",
			"1 while the volume has the finding BACKUP_OVERDUE.", labels, nil),
		trialAge: prometheus.NewDesc("autoscaling_volume_backup_trial_age_seconds",
			"Age of the last successful trial of the volume's dumps, or without one of its schedule.", labels, nil),
		trialFailed: prometheus.NewDesc("autoscaling_volume_backup_trial_failed",
			"1 while the volume has the finding BACKUP_DOES_NOT_RESTORE.", labels, nil),
	}
}

// Describe implements prometheus.Collector.
func (m *Metrics) Describe(c chan<- *prometheus.Desc) {
	c <- m.backupAge
	c <- m.overdue
	c <- m.trialAge
	c <- m.trialFailed
}

// Collect implements prometheus.Collector.
func (m *Metrics) Collect(c chan<- prometheus.Metric) {
	r := m.state.View().Reader
	if !m.leads() || r.BackupRepository() == nil {
		return
	}
	now := m.now()
	for _, v := range backups.Volumes(r, "") {
		if !v.IsSaved(r) {
			continue
		}
		record := r.BackupRecord(v.Key)
		age := func(at autoscaling.Time) float64 {
			return max(0, now.Sub(cmp.Or(at, record.ScheduledSince, now)).Seconds())
		}
		gauge := func(desc *prometheus.Desc, value float64) {
			c <- prometheus.MustNewConstMetric(desc, prometheus.GaugeValue, value, v.Group.Namespace, v.Name)
		}
		gauge(m.backupAge, age(record.SaveTime))
		gauge(m.overdue, oneIf(v.MissedRun(r, now) != 0))
		gauge(m.trialFailed, oneIf(v.FailsToRestore(record)))
		if v.HasTrials() {
			gauge(m.trialAge, age(record.Trial.PassTime))
		}
	}
}

func oneIf(holds bool) float64 {
	if holds {
		return 1
	}
	return 0
}
