package outcome

import "github.com/asctl/as/internal/autoscaling"

// This file decides whether the new instances of a deploy fail more of their outcomes (requests or tasks) than the old ones.
// They are worse if their share of failures exceeds the usual share by more than the user's limit, and chance does not explain
// it: either nearly all their outcomes fail, or Fisher's test finds the excess significant. The usual share is the highest of
// several estimates from the old instances, so that an outage that hits both versions is not blamed on the new one.

const (
	// minFailures is the number below which failures may be one client's bad luck.
	minFailures = 5
	// minAwaitedFailures replaces minFailures when no success has come in a long wait.
	minAwaitedFailures = 3
	// enough is the number of outcomes from which their share of failures is trusted.
	enough = 20
	// nearlyAll is the share of failures from which instances count as broken.
	nearlyAll = 0.9
	// significance is the p-value below which a difference is not chance. It is small because a deploy compares many times.
	significance = 1e-4
)

// Comparison has the outcomes of new instances, and those of old ones.
type Comparison struct {
	New, Old Counts
	// Usual is the share of New that would have failed on old instances. An outage raises it above that of Old.
	Usual float64
}

// Compare returns the comparison of the new instances' recent outcomes since start. It takes those that the old instances have
// ended in the same time, and earlier ones if they are few.
func Compare(newer, older []Series, start, now autoscaling.Time) Comparison {
	is := merged(newer).from(start).recent(now.Add(-Window), depth)
	was := merged(older)
	c := Comparison{New: is.sum(), Old: was.last(depth).sum()}
	var simultaneous Counts
	if len(is) > 0 {
		simultaneous = was.from(is[0].since).sum()
	}
	if simultaneous.Ended >= enough {
		c.Old = simultaneous
	}
	c.Usual = max(shareOf(c.Old), shareOf(simultaneous), expectedShare(is, was))
	return c
}

// expectedShare returns the share of the new samples (is) that would have failed at the rate which the old ones (was) had at each
// moment. Work moves to the new instances over time, so plain sums would blame them for an outage that hits both.
func expectedShare(is, was samples) float64 {
	var failures float64
	var known int
	for _, s := range is {
		for known < len(was) && was[known].time <= s.time {
			known++
		}
		failures += float64(s.Ended) * latestShare(was[:known])
	}
	return failures / float64(max(is.sum().Ended, 1))
}

// latestShare takes the very last outcomes only if they show an outage. Otherwise they are too few to excuse anything.
func latestShare(all samples) float64 {
	if share := shareOf(all.last(minFailures).sum()); share >= nearlyAll {
		return share
	}
	return shareOf(all.last(enough).sum())
}

// OrAgainst falls back on another baseline, old, if the old instances have too few outcomes to compare with and old has more.
func (c Comparison) OrAgainst(old Counts) Comparison {
	if c.Old.Ended >= minFailures || old.Ended <= c.Old.Ended {
		return c
	}
	return Comparison{New: c.New, Old: old, Usual: max(c.Usual, shareOf(old))}
}

// OnlyFails reports whether the new instances have outcomes, and no success.
func (c Comparison) OnlyFails() bool { return c.New.Ended > 0 && c.New.Failed == c.New.Ended }

// IsWorse reports whether the new instances fail more than the old ones by over maxPercent points, and not by chance.
func (c Comparison) IsWorse(maxPercent float64) bool {
	if c.New.Failed < minFailures || !c.exceeds(maxPercent) {
		return false
	}
	allowed := Counts{Ended: c.Old.Ended, Failed: int64((c.Usual + maxPercent/100) * float64(c.Old.Ended))}
	return c.isBroken() || chanceOf(c.New, allowed) < significance
}

// IsWorseAtLast is the test for a deploy that has waited in vain for a first success of its new instances. It needs fewer
// failures than IsWorse.
func (c Comparison) IsWorseAtLast(maxPercent float64) bool {
	return c.OnlyFails() && c.New.Failed >= minAwaitedFailures && c.exceeds(maxPercent) && c.isBroken()
}

func (c Comparison) exceeds(maxPercent float64) bool {
	return 100*(shareOf(c.New)-c.Usual) > maxPercent
}

// isBroken reports whether nearly all new outcomes fail, while most old ones would not.
func (c Comparison) isBroken() bool { return shareOf(c.New) >= nearlyAll && c.Usual <= 0.5 }
