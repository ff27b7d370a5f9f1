package reports

import (
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/fsm"
)

// IsAnswerNew reports whether ReportAnswer has something to write.
func IsAnswerNew(r fsm.Reader, i *autoscaling.Instance, answer autoscaling.AnsweredCheck) bool {
	g := r.Group(i.Group)
	if g == nil || answer.ID == "" {
		return false
	}
	return addsToRecord(g, answer) || g.SilentReplacement.Awaits(i)
}

func addsToRecord(g *autoscaling.Group, answer autoscaling.AnsweredCheck) bool {
	had := g.Answered(answer.ID)
	return had == nil || len(had.Queues) == 0 && len(answer.Queues) > 0
}

// ReportAnswer records that the instance has answered its busy check. It may have ended since.
func ReportAnswer(tx *fsm.Tx, i *autoscaling.Instance, answer autoscaling.AnsweredCheck) {
	if !IsAnswerNew(tx.Reader, i, answer) {
		return
	}
	tx.ChangeGroup(i.Group, func(g *autoscaling.Group) bool {
		if addsToRecord(g, answer) {
			inUse := checksInUse(tx.Reader, g)
			isDropped := func(had autoscaling.AnsweredCheck) bool { return had.ID == answer.ID || !inUse[had.ID] }
			g.AnsweredChecks = append(slices.DeleteFunc(slices.Clone(g.AnsweredChecks), isDropped), answer)
		}
		if g.SilentReplacement.Awaits(i) {
			g.SilentReplacement = new(*g.SilentReplacement)
			g.SilentReplacement.IsAnswered = true
		}
		return true
	})
}

// checksInUse returns the checks of the versions that the group runs, launches or can roll back to.
func checksInUse(r fsm.Reader, g *autoscaling.Group) map[autoscaling.CheckID]bool {
	named, _ := assess.NamedVersion(r, g)
	versions := map[*autoscaling.ConfigurationVersion]bool{named: true}
	if f := g.Refresh; f != nil {
		versions[r.ConfigurationVersion(f.Source.Configuration, f.Source.Version)] = true
		versions[r.ConfigurationVersion(f.Target.Configuration, f.Target.Version)] = true
	}
	for i := range r.Instances(g.UID) {
		versions[r.ConfigurationVersion(i.Configuration, i.Version)] = true
	}
	inUse := map[autoscaling.CheckID]bool{}
	for v := range versions {
		inUse[g.CheckIDOf(v)] = true
	}
	return inUse
}
