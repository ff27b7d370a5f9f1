package plan

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
)

// backlogVerdict is what a new sample says about the instances that have finished since the one before.
type backlogVerdict uint8

const (
	backlogUnknown backlogVerdict = iota
	backlogFell                   // tasks are done
	backlogRose                   // arrivals may hide the tasks that are done
	backlogStayed                 // a wave has finished in vain
)

// backlogWatch follows the sum of a single-use group's load metrics, to tell instances that work from those that only end.
type backlogWatch struct {
	value    float64
	time     autoscaling.Time // of value; Never: it is unknown
	fallTime autoscaling.Time // when it last fell
}

// see takes the newest sample. Instances that were in service at the last fall, or the last futile wave, are no new wave.
func (w *backlogWatch) see(value float64, at autoscaling.Time, u autoscaling.SingleUseStatus) backlogVerdict {
	was := *w
	w.value = value
	w.time = at
	hasFinish := was.time <= u.FinishTime && u.FinishTime < at
	switch {
	case was.time == autoscaling.Never, at == autoscaling.Never:
		return backlogUnknown
	case value < was.value:
		w.fallTime = at
		return backlogFell
	case !hasFinish, u.BriefEntryTime <= max(w.fallTime, u.FutileTime):
		return backlogUnknown
	case value > was.value:
		return backlogRose
	}
	return backlogStayed
}

// backlog returns the sum of the active load rules' metrics, and the time of the oldest sample; Never: it is unknown.
func (s *Rules) backlog(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time, in AlarmInputs) (sum float64, at autoscaling.Time) {
	for _, rule := range s.rules {
		if rule.Load == nil || !rule.IsActive() {
			continue
		}
		o := Observe(r, g, rule, now, in)
		if !o.Known {
			return 0, autoscaling.Never
		}
		sum += o.Value
		at = autoscaling.Earliest(at, o.Time)
	}
	return sum, at
}

// judgeBacklog returns what a single-use group has to record about its backlog, or nil.
func (s *Rules) judgeBacklog(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time, in AlarmInputs) Fact {
	if !g.SingleUse {
		return nil
	}
	u := g.Uses()
	if hash := s.hashMetrics(r, g); hash != 0 && hash != u.Metrics {
		return recordMetrics(g.UID, hash)
	}
	value, at := s.backlog(r, g, now, in)
	verdict := s.watch.see(value, at, u)
	isIdle := s.scaler.IsIdle() && value == 0
	if withBacklog(u, verdict, isIdle, now) == u {
		return nil
	}
	return recordBacklog(g.UID, verdict, isIdle)
}

// ForgetIdle returns a fact for each idle single-use group, after which its instances may have tasks.
func ForgetIdle(r fsm.Reader) (facts []Fact) {
	for g := range r.Groups("") {
		if g.Uses().IsIdle {
			facts = append(facts, recordBacklog(g.UID, backlogUnknown, false))
		}
	}
	return facts
}

func recordBacklog(group autoscaling.UID, verdict backlogVerdict, isIdle bool) Fact {
	return func(tx *fsm.Tx) {
		tx.ChangeGroup(group, func(g *autoscaling.Group) bool {
			return g.ChangeUses(func(u *autoscaling.SingleUseStatus) { *u = withBacklog(*u, verdict, isIdle, tx.Now()) })
		})
	}
}

func withBacklog(u autoscaling.SingleUseStatus, verdict backlogVerdict, isIdle bool, now autoscaling.Time) autoscaling.SingleUseStatus {
	u.IsIdle = isIdle
	switch verdict {
	case backlogFell:
		u.FutileWaves = 0
	case backlogRose:
		u.FutileWaves /= 2 // an overloaded group must not collect waves by chance
	case backlogStayed:
		u.FutileWaves++
		u.FutileTime = now
	}
	return u
}
