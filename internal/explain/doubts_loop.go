package explain

import (
	"cmp"
	"slices"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/explain/readiness"
)

// loopDoubts lasts from an instance's early end until a successor has outlived it. It is a loop once a successor has
// ended early, too. A running refresh judges failures itself.
func (t *explainer) loopDoubts(needed int32) []Doubt {
	g := t.group
	if g.Desired == 0 || g.Refresh.Runs() {
		return nil
	}
	ended := t.earlyEnds()
	if len(ended) == 0 {
		return t.quickExitDoubts()
	}
	firstEnd := ended[0].UnhealthySince()
	var proof time.Duration
	for _, i := range ended {
		proof = max(proof, serviceTime(i)+settleTime)
	}
	var proven int32
	for i := range t.Instances(g.UID) {
		if !t.serves(i) || t.now.Sub(i.StateTime) < proof {
			continue
		}
		proven += max(i.Weight, 1)
		if i.StateTime >= firstEnd || proven >= needed {
			return nil
		}
	}
	last := ended[len(ended)-1]
	c := crashOf(t.Reader, g, last).cause()
	if len(ended) == 1 || last.CreateTime < firstEnd {
		what := "is unhealthy"
		if last.UnhealthySource() == autoscaling.SourceProvider {
			what = "has ended"
		}
		return []Doubt{{Code: readiness.Starting, Reason: what + ", and starts again: " + c.sentence}}
	}
	d := Doubt{
		Code: readiness.CrashLoop, Advice: c.advice, Command: c.command,
		Instance: last.ID, Since: firstEnd, LastEnd: last.UnhealthySince(),
	}
	d.Reason = "its instances end soon after they start: " + c.sentence
	if assess.HasFinished(last.UnhealthyReason()) && assess.IsWorker(g, last) {
		d.Code = readiness.ExitLoop
	}
	return []Doubt{d}
}

// quickExitDoubts is for a worker that has finished before it entered service.
func (t *explainer) quickExitDoubts() []Doubt {
	g := t.group
	v := assess.ConfigurationOf(t.Reader, g)
	if v == nil || t.Counts(g.UID).Serving > 0 || !assess.HasFinished(g.LastLaunchError) {
		return nil
	}
	for i := range t.FinalInstances(g.UID) { // the newest first
		if i.Served || !t.SameVersion(v, i.Configuration, i.Version) {
			break
		}
		if assess.IsWorker(g, i) {
			return []Doubt{{Code: readiness.ExitLoop, Reason: "it exits with status 0, and is started again", Instance: i.ID}}
		}
	}
	return nil
}

// earlyEnds returns the instances of the latest deploy that have lately ended by themselves soon after they entered
// service, the earliest first.
func (t *explainer) earlyEnds() (ended []*autoscaling.Instance) {
	const memory = 30 * time.Minute // outlasts the pauses between the launches of a loop
	g := t.group
	v := assess.ConfigurationOf(t.Reader, g)
	if v == nil {
		return nil
	}
	isEarly := func(i *autoscaling.Instance) bool {
		if !i.Served || i.Health != autoscaling.HealthUnhealthy || assess.IsInterruption(i.UnhealthyReason()) {
			return false
		}
		if i.UnhealthySince() < g.VolumeRestoreTime {
			return false
		}
		isFromOutside := i.UnhealthySource() == autoscaling.SourceHost || i.UnhealthySource() == autoscaling.SourceReport
		wasRemoved := i.UnhealthyReason() == note.MachineLost() // as with a fenced host
		isReplaced := g.Refresh != nil && i.CreateTime < g.Refresh.StartTime
		isShort := serviceTime(i) < steadyAfter+g.HealthCheck.GracePeriod
		return isShort && !isFromOutside && !wasRemoved && !isReplaced && t.SameVersion(v, i.Configuration, i.Version)
	}
	for i := range t.Instances(g.UID) {
		if isEarly(i) {
			ended = append(ended, i)
		}
	}
	for i := range t.FinalInstances(g.UID) { // the newest first
		endsRow := i.Served && !isEarly(i)
		if endsRow || t.now.Sub(i.EndTime) > memory {
			break
		}
		if i.Served {
			ended = append(ended, i)
		}
	}
	slices.SortStableFunc(ended, func(a, b *autoscaling.Instance) int {
		return cmp.Compare(a.UnhealthySince(), b.UnhealthySince())
	})
	return ended
}

// serviceTime returns how long an unhealthy instance had served.
func serviceTime(i *autoscaling.Instance) time.Duration {
	served, _ := assess.FirstServed(i.Timeline)
	return i.UnhealthySince().Sub(cmp.Or(served, i.CreateTime))
}
