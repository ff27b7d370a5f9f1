package explain

import (
	"fmt"
	"iter"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/disruption"
	"github.com/asctl/as/internal/fsm"
)

// The findings about a queue of tasks.
const (
	KindQueueNotCounted = "QUEUE_NOT_COUNTED"
	KindQueueStalled    = "QUEUE_STALLED"
)

// stallTime is how long a load may stand while no worker is busy.
const stallTime = 5 * time.Minute

// QueueNotCounted returns the finding of a group whose workers read a queue that its load rules do not count.
func QueueNotCounted(r fsm.Reader, g *autoscaling.Group) (Finding, bool) {
	if len(g.AnsweredChecks) == 0 || isGoing(g) {
		return Finding{}, false
	}
	v, _ := assess.NamedVersion(r, g)
	if g.Refresh.Governs() {
		v = r.ConfigurationVersion(g.Refresh.Goal().Configuration, g.Refresh.Goal().Version)
	}
	answered := g.Answered(g.CheckIDOf(v))
	lists := countedLists(r, g)
	if answered == nil || len(lists) == 0 {
		return Finding{}, false
	}
	missed := slices.DeleteFunc(slices.Clone(answered.Queues), func(queue string) bool {
		return slices.ContainsFunc(lists, func(key string) bool { return strings.Contains(":"+key+":", ":"+queue+":") })
	})
	if len(missed) == 0 {
		return Finding{}, false
	}
	name := autoscaling.GroupResource(g.Namespace, g.ID)
	return Finding{
		Kind: KindQueueNotCounted, Severity: Warning, Resource: name, Group: name,
		Problem: fmt.Sprintf("the workers of group %s read queues that its load rule does not count: %s", g.ID, strings.Join(missed, ", ")),
		Next:    "a task in such a queue starts no worker",
		Advice:  fmt.Sprintf("set names: [%s] in x-as.queue, or add the queues to the rule's query", strings.Join(answered.Queues, ", ")),
		Command: asctl(g.Namespace, "rule list", g.ID),
	}, true
}

// listTerm matches the length of a list in a query of Redis, with a quoted or a plain key.
var listTerm = regexp.MustCompile(`(?i)\bLLEN\s+("(?:[^"\\]|\\.)+"|\S+)`)

// countedLists returns the keys of the lists that the load rules count. It returns nil if one of them counts something
// else, which may be any queue.
func countedLists(r fsm.Reader, g *autoscaling.Group) (keys []string) {
	for reading := range assess.Readings(r, g.UID) {
		if reading.Rule == nil || reading.Rule.Load == nil || !reading.Rule.IsActive() {
			continue
		}
		if reading.IsSize() || reading.Source == autoscaling.MetricSourceProvider { // these inputs count no tasks
			continue
		}
		terms := listTerm.FindAllStringSubmatch(reading.Query, -1)
		if len(terms) == 0 {
			return nil
		}
		for _, term := range terms {
			key, err := strconv.Unquote(term[1])
			if err != nil {
				key = strings.TrimSuffix(term[1], "+")
			}
			keys = append(keys, key)
		}
	}
	return keys
}

// StallFindings returns the groups whose load stands while no worker is busy.
func StallFindings(r fsm.Reader, groups iter.Seq[*autoscaling.Group], last disruption.Answers,
	progress func(autoscaling.UID) autoscaling.Progress, now autoscaling.Time) []Finding {
	f := &finder{Reader: r, now: now}
	for g := range groups {
		if assess.WatchesWorkers(r, g) && !isGoing(g) {
			f.stalledQueue(g, progress(g.UID), last)
		}
	}
	return f.sorted()
}

func (f *finder) stalledQueue(g *autoscaling.Group, p autoscaling.Progress, last disruption.Answers) {
	since := max(p.StandingSince, p.BusyTime)
	if p.StandingSince == autoscaling.Never || f.now.Sub(since) < stallTime {
		return
	}
	name := autoscaling.GroupResource(g.Namespace, g.ID)
	found := Finding{
		Kind: KindQueueStalled, Severity: Notice, Resource: name, Group: name, Since: since,
		Problem: fmt.Sprintf("the load of group %s is %s and has not fallen since %s, while no worker was busy",
			g.ID, formatNumber(p.Load), formatTime(since)),
		Cause:   "the tasks may be delayed, or wait in a queue that no worker reads",
		Command: asctl(g.Namespace, "instance list", g.ID, "--check-busy"),
	}
	if f.Counts(g.UID).Live == 0 {
		found.Cause = "the group has no worker"
		found.Command = asctl(g.Namespace, "explain group", g.ID)
	}
	if i := f.longestFailing(g, last); i != nil {
		answer := last(i)
		found.Severity = Warning
		found.Cause = fmt.Sprintf("the busy check of instance %s fails: %s", i.ID, answer.Message)
		found.Advice = "correct busyCheck or the program"
		// A silent worker that is still there has no successor, or holds up that of an exclusive group.
		isStuck := disruption.IsSilent(answer) || g.Exclusive
		if isStuck && g.Answered(answer.Check) != nil {
			found.Advice = "if the worker hangs and no other can start, kill it with its task"
			found.Command = asctl(g.Namespace, "instance remove", g.ID+"/"+string(i.ID), "--force")
		}
	}
	f.add(found)
}

// longestFailing returns the running instance whose check has failed longest, or nil.
func (f *finder) longestFailing(g *autoscaling.Group, last disruption.Answers) (longest *autoscaling.Instance) {
	since := f.now
	for i := range f.Instances(g.UID) {
		if answer := last(i); answer.State == autoscaling.BusyUnknown && i.RunsProgram() && answer.Since <= since {
			longest = i
			since = answer.Since
		}
	}
	return longest
}
