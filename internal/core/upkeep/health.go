package upkeep

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/versions"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/fsm"
)

// verdict is the health of an instance in service, with its source and reason.
type verdict struct {
	Health autoscaling.Health
	Source autoscaling.HealthSource
	Reason note.Note
}

// judgeHealth returns what the instance's health should be, by what provider, balancers
// and probe last reported. A machine that does not run is unhealthy at once; the other
// sources count after the grace period. A report by a caller stands until a caller
// reports the instance as healthy. While HEALTH_CHECK is suspended, an instance can only recover.
func judgeHealth(g *autoscaling.Group, i *autoscaling.Instance, now autoscaling.Time) verdict {
	is := verdict{i.Health, i.UnhealthySource(), i.UnhealthyReason()}
	found := judgeReports(g, i, is, now)
	recovers := is.Health == autoscaling.HealthUnhealthy && found.Health == autoscaling.HealthHealthy
	if assess.Suspends(g, autoscaling.ProcessHealthCheck) && !recovers {
		return is
	}
	return found
}

func judgeReports(g *autoscaling.Group, i *autoscaling.Instance, is verdict, now autoscaling.Time) verdict {
	switch {
	case i.State != autoscaling.InService && i.State != autoscaling.Standby:
		return is
	case assess.HasDoneTask(g, i):
		return is
	case !i.MachineRunning:
		return verdict{autoscaling.HealthUnhealthy, autoscaling.SourceProvider, i.HealthMessage()}
	case i.HostLost:
		return verdict{autoscaling.HealthUnhealthy, autoscaling.SourceHost, note.HostIsLost(i.Host)}
	case is.Health == autoscaling.HealthUnhealthy && is.Source == autoscaling.SourceReport:
		return is
	case is.Source == autoscaling.SourceHost && (now < i.GraceUntil || i.State == autoscaling.Standby):
		return verdict{Health: autoscaling.HealthHealthy} // its host is back
	case now < i.GraceUntil || i.State == autoscaling.Standby:
		return is
	}
	if says, ok := unhealthySource(g, i); ok {
		return verdict{autoscaling.HealthUnhealthy, says, i.HealthMessage()}
	}
	return verdict{Health: autoscaling.HealthHealthy}
}

// unhealthySource returns the check, the platform's, a balancer or the probe, that finds the instance
// unhealthy. It reports false if none does.
func unhealthySource(g *autoscaling.Group, i *autoscaling.Instance) (autoscaling.HealthSource, bool) {
	g = g.For(i)
	if i.HeedsCheck && i.Check == autoscaling.CheckFailing {
		return autoscaling.SourceMachineCheck, true
	}
	if assess.ChecksBy(g, autoscaling.HealthBalancer) && i.FailingPool() != nil {
		return autoscaling.SourceBalancer, true
	}
	if assess.Probes(g) && i.ProbeChecked && !i.ProbeHealthy {
		return autoscaling.SourceProbe, true
	}
	return "", false
}

// HealthDue reports whether MarkHealth has something to write. Otherwise it returns
// when to look again; 0: when something changes.
func HealthDue(g *autoscaling.Group, i *autoscaling.Instance, now autoscaling.Time) (bool, autoscaling.Time) {
	v := judgeHealth(g, i, now)
	if v.Health != i.Health || (v.Health == autoscaling.HealthUnhealthy && v.Source != i.UnhealthySource()) {
		return true, 0
	}
	if i.State == autoscaling.InService && now < i.GraceUntil {
		if _, no := unhealthySource(g, i); no {
			return false, i.GraceUntil
		}
	}
	return false, 0
}

// MarkHealth sets the instance's health to what judgeHealth returns.
func MarkHealth(tx *fsm.Tx, group autoscaling.UID, id autoscaling.InstanceID) {
	g, i := tx.Group(group), lifecycle.LiveInstance(tx, group, id)
	if g == nil || i == nil {
		return
	}
	if due, _ := HealthDue(g, i, tx.Now()); !due {
		return
	}
	v, message := judgeHealth(g, i, tx.Now()), note.Healthy()
	if v.Health == autoscaling.HealthUnhealthy {
		message = note.Unhealthy(v.Source, v.Reason)
	}
	// A failed check may be an outage, so it counts for a refresh only when the instance is replaced.
	if v.Health == autoscaling.HealthUnhealthy && !v.Source.IsFallible() && !versions.HasCountedFailure(i) {
		lifecycle.CountRefreshFailure(tx, i, v.Reason)
	}
	i = tx.ChangeInstance(group, id, func(i *autoscaling.Instance) bool {
		since := i.UnhealthySince()
		switch {
		case v.Health != autoscaling.HealthUnhealthy:
			since = 0
		case i.Health != autoscaling.HealthUnhealthy:
			since = tx.Now()
		}
		i.Health = v.Health
		i.SetUnhealthy(v.Source, v.Reason, since)
		return true
	})
	tx.Emit(lifecycle.InstanceEvent(tx, i, autoscaling.EventInstanceHealth, message))
	lifecycle.BackOffAfterWaste(tx, i)
}
