package upkeep

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/disruption"
	"github.com/asctl/as/internal/fsm"
)

// Workers is what the leader has seen of the workers that it watches. With the zero value, none is replaced.
type Workers struct {
	// LastAnswer asks nothing.
	LastAnswer disruption.Answers
	Progress   func(group autoscaling.UID) autoscaling.Progress
}

// silence is why a worker is replaced for not answering its check, or why it stays.
type silence string

const (
	isSilent        silence = "silent"
	notServing      silence = "it is not in service"
	checkMayBeWrong silence = "its check does not prove that it works"
	isSingleUse     silence = "its group is single-use"
	isSuspended     silence = "REPLACE_UNHEALTHY is suspended"
	sourceIsDown    silence = "the rule's source has no number"
	hostIsDown      silence = "its host does not respond"
	notSilentLong   silence = "its check has not failed for long enough"
	neverAnswered   silence = "its version has never answered this check"
	awaitsSuccessor silence = "the last successor has not answered"
)

// silent returns the instances that are to be replaced because they do not answer, of which one may go at a time.
func (w Workers) silent(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time) (ids []autoscaling.InstanceID) {
	if w.LastAnswer == nil || !assess.WatchesWorkers(r, g) {
		return nil
	}
	s := silenceJudge{r: r, g: g, progress: w.Progress(g.UID), isAwaiting: awaitsAnswerOfSuccessor(r, g, now)}
	for i := range r.Instances(g.UID) {
		if answer := w.LastAnswer(i); disruption.IsSilent(answer) && s.judge(i, answer) == isSilent {
			ids = append(ids, i.ID)
		}
	}
	return ids
}

type silenceJudge struct {
	r          fsm.Reader
	g          *autoscaling.Group
	progress   autoscaling.Progress
	isAwaiting bool
}

// judge counts only the failures since the source and the host are back, as an outage of either fails sound workers.
func (s silenceJudge) judge(i *autoscaling.Instance, answer autoscaling.BusyAnswer) silence {
	check := s.g.BusyCheckOf(i)
	id := s.g.CheckIDOf(s.r.ConfigurationVersion(i.Configuration, i.Version))
	host := s.r.Host(i.Provider, i.Host)
	if host == nil {
		host = &autoscaling.Host{}
	}
	answer.Since = max(answer.Since, s.progress.KnownSince, host.OpenSince)
	for _, row := range []struct {
		holds bool
		why   silence
	}{
		{i.State != autoscaling.InService || !disruption.MayBeBusy(s.g, i), notServing},
		{!check.IsAsked() || !check.ReplaceSilent, checkMayBeWrong},
		{s.g.SingleUse, isSingleUse},
		{assess.Suspends(s.g, autoscaling.ProcessReplaceUnhealthy), isSuspended},
		{s.progress.KnownSince == autoscaling.Never, sourceIsDown},
		{host.UnreachableSince != autoscaling.Never, hostIsDown},
		{answer.Check != id || !disruption.IsSilent(answer), notSilentLong},
		{s.g.Answered(id) == nil, neverAnswered},
		{s.isAwaiting, awaitsSuccessor},
	} {
		if row.holds {
			return row.why
		}
	}
	return isSilent
}

// awaitsAnswerOfSuccessor reports whether the last replacement holds back the next. One that has left no successor, as
// after a failed launch or a scale-in, holds it only for BusyFailureLimit, since no answer can come.
func awaitsAnswerOfSuccessor(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time) bool {
	last := g.SilentReplacement
	if last == nil || last.IsAnswered {
		return false
	}
	for i := range r.Instances(g.UID) {
		if last.Awaits(i) && i.State.Staying() && !i.Warm {
			return true
		}
	}
	return now < last.StartTime.Add(disruption.BusyFailureLimit)
}

// recordSilentReplacement returns the group with the replacement that starts now.
func recordSilentReplacement(tx *fsm.Tx, i *autoscaling.Instance) *autoscaling.Group {
	return tx.ChangeGroup(i.Group, func(g *autoscaling.Group) bool {
		g.SilentReplacement = &autoscaling.SilentReplacement{Instance: i.ID, StartTime: tx.Now()}
		return true
	})
}
