package outcome

import (
	"slices"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
)

// This file finds two kinds of trouble outside of a deploy, from outcomes: the requests or tasks that instances have completed or
// failed. One is a group in which at least half of the tasks fail. The other is an outlier, an instance that fails while the rest
// of its group works, so that the fault is probably its own. `doctor` reports both, and upkeep may replace an outlier.

const (
	// soundShare is the highest share of failures at which an outlier's peers still count as working.
	soundShare = 0.1
	// TaskWindow is how long the failed tasks of a group count. Workers are asked only once a minute.
	TaskWindow = 5 * time.Minute
)

// Report is what the outcomes of a group's instances in service say outside of a deploy.
type Report struct {
	// Tasks counts those of the last TaskWindow. It is zero unless at least half of them, and at least minFailures, have failed.
	Tasks Counts
	// Outlier may be nil.
	Outlier *Outlier
}

// Outlier is an instance that has failed nearly all its outcomes for a minute, while its peers have worked.
type Outlier struct {
	Instance   autoscaling.InstanceID
	Kind       Kind
	Own, Peers Counts
	IsSticky   bool
}

// Describe says how the instance has done.
func (o *Outlier) Describe() note.Note {
	return note.FailsMoreThanPeers(o.Own.Failed, o.Own.Ended, string(o.Kind), o.Peers.Failed, o.Peers.Ended)
}

// ReportOf judges the series of a group's instances in service.
func ReportOf(all []Series, kind Kind, now autoscaling.Time) Report {
	report := Report{Outlier: outlierOf(all, kind, now)}
	if kind != Tasks {
		return report
	}
	if tasks := merged(all).from(now.Add(-TaskWindow)).sum(); tasks.Failed >= minFailures && shareOf(tasks) >= 0.5 {
		report.Tasks = tasks
	}
	return report
}

// outlierOf returns the broken instance with the most failures if it is an outlier, or nil. An instance is broken if nearly all
// its recent outcomes have failed, and the instances that are not broken are its peers. The peers have to be at least half of
// all: one accident may hit several instances, but one that hits most is an outage of something that they share. What
// an instance fails before its WarmTime makes it no peer, but no outlier either.
func outlierOf(all []Series, kind Kind, now autoscaling.Time) *Outlier {
	var worst Series
	var own samples
	var peers []Series
	for _, s := range all {
		if !isBroken(s.samples.recent(now.Add(-Window), enough).sum()) {
			peers = append(peers, s)
			continue
		}
		s.samples = s.samples.from(s.WarmTime)
		recent := s.samples.recent(now.Add(-Window), enough)
		if sum := recent.sum(); isBroken(sum) && sum.Ended >= enough && sum.Failed > own.sum().Failed {
			worst = s
			own = recent
		}
	}
	if own == nil || 2*len(peers) < len(all) {
		return nil
	}
	last := own[len(own)-1]
	stillFails := last.Failed > 0 && now.Sub(last.time) < Retention
	if !stillFails || last.time.Sub(failsSince(worst.samples)) < Window {
		return nil
	}
	others := merged(peers).from(own[0].since).sum()
	if others.Ended < enough || shareOf(others) > soundShare {
		return nil
	}
	return &Outlier{Instance: worst.Instance.ID, Kind: kind, Own: own.sum(), Peers: others, IsSticky: worst.IsSticky}
}

func isBroken(c Counts) bool { return c.Failed >= minFailures && shareOf(c) >= nearlyAll }

// failsSince returns the time of the oldest failed sample from which nearly all have failed.
func failsSince(all samples) autoscaling.Time {
	since := all[len(all)-1].time
	var sum Counts
	for _, s := range slices.Backward(all) {
		sum = sum.Plus(s.Counts)
		if shareOf(s.Counts) >= nearlyAll && shareOf(sum) >= nearlyAll {
			since = s.time
		}
	}
	return since
}
