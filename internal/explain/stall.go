package explain

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/disruption"
)

// The findings about a change that is wanted and does not happen.
const (
	KindScaleOutHeld = "SCALE_OUT_HELD"
	KindScaleInHeld  = "SCALE_IN_HELD"
	KindRefreshHeld  = "REFRESH_HELD"
)

// stallPatience is how long a change may wait before that is a warning.
const stallPatience = 5 * time.Minute

// stall is a change that is wanted and does not happen. Its source says what waits and since when, and passes on the
// note of the decision that holds it. The remedy follows from that note alone, whatever waits.
type stall struct {
	kind     string
	resource string // that asks; "": the group
	problem  string
	since    autoscaling.Time
	why      note.Note
	fallback remedy // for a cause that has none of its own
	// isSurprising makes it a notice until it is a warning.
	isSurprising bool
}

// remedy is what ends a stall.
type remedy struct{ advice, command string }

func (f *finder) addStall(g *autoscaling.Group, s stall) {
	severity := Warning
	if f.now.Sub(s.since) < stallPatience {
		if !s.isSurprising {
			return
		}
		severity = Notice
	}
	name := autoscaling.GroupResource(g.Namespace, g.ID)
	r := cmp.Or(remedyForOrder(g, s.why), f.remedyForWait(g, s.why), s.fallback)
	f.add(Finding{
		Kind: s.kind, Severity: severity, Resource: cmp.Or(s.resource, name), Group: name, Since: s.since,
		Problem: s.problem, Cause: s.why.String(), Next: "that lasts as long as its cause does",
		Advice: r.advice, Command: r.command,
	})
}

// isAboutHold reports whether an explanation tells the finding with its cause, even if it is only a notice.
func isAboutHold(f Finding) bool {
	return slices.Contains([]string{KindScaleOutHeld, KindScaleInHeld, KindTaskNotRun, KindStandbyCannotReturn}, f.Kind)
}

// firstValue returns the first value of the note within why that is like one of the others, or "".
func firstValue(why note.Note, like ...note.Note) string {
	for _, l := range like {
		if values, _ := why.Find(l); len(values) > 0 {
			return values[0].String()
		}
	}
	return ""
}

// mentions reports whether why is, or contains, a note like one of the others.
func mentions(why note.Note, like ...note.Note) bool {
	return slices.ContainsFunc(like, func(l note.Note) bool {
		_, found := why.Find(l)
		return found
	})
}

// remedyForOrder returns what takes back the order or setting that is the cause, if one is.
func remedyForOrder(g *autoscaling.Group, why note.Note) remedy {
	if p := firstValue(why, note.ProcessHeld("", ""), note.TheProcessIsSuspended("")); p != "" {
		return remedy{command: asctl(g.Namespace, "group resume-processes", g.ID, p)}
	}
	switch {
	case mentions(why, note.GroupPaused("")):
		return remedy{command: asctl(g.Namespace, "group resume", g.ID)}
	case mentions(why, note.CoolsDown("", "")):
		return remedy{
			"end the cooldown; to avoid the wait, give the rule that has started it a shorter `cooldown`, or use a step rule",
			asctl(g.Namespace, "group resume", g.ID),
		}
	case mentions(why, note.LaunchLimitReached("")):
		return remedy{"wait, or raise the limit", launchLimitCommand(g)}
	case mentions(why, note.QuotaReached("", "", "", "")):
		return remedy{"raise the quota, or make another group of the namespace smaller", quotaCommand(g)}
	}
	return remedy{}
}

func quotaCommand(g *autoscaling.Group) string {
	return asctl("default", "namespace update", g.Namespace, "--quota", "instances=N")
}

// remedyForWait returns what ends the wait for an instance that starts, leaves or is held, if that is the cause.
func (f *finder) remedyForWait(g *autoscaling.Group, why note.Note) remedy {
	if i := f.Instance(g.UID, autoscaling.InstanceID(firstValue(why, note.RefreshWaitsForProtection("")))); i != nil {
		r := remedyForHold(f.Reader, disruption.Decide(f.Reader, g, i, disruption.Deploy, f.now))
		if r.command != "" {
			r.advice += "; `" + asctl(g.Namespace, "group cancel-refresh", g.ID) + "` ends the refresh"
			return r
		}
	}
	id := firstValue(why, note.InstanceStarts("", ""), note.RefreshWaitsForLaunch("", ""))
	if i := f.Instance(g.UID, autoscaling.InstanceID(id)); i != nil {
		return cmp.Or(remedyForHook(g, i), remedy{
			"see `" + f.instanceLogsCommand(g, i) + "`; if the launch hangs, give it up",
			asctl(g.Namespace, "instance remove", g.ID+"/"+id),
		})
	}
	if mentions(why, note.HostsFull("")) {
		addHost := remedy{"add or repair a host, or make another group smaller", asctl("default", "host list")}
		return cmp.Or(f.remedyForFinishing(g), addHost)
	}
	hosts := f.HostGroup(assess.ProviderOf(f.Reader, g))
	awaitsHost := hosts != nil && mentions(why, note.HostIsComing(""))
	if awaitsHost && assess.HasCondition(hosts, autoscaling.ConditionProviderDown) {
		command := asctl(hosts.Namespace, "explain", "group", hosts.ID)
		return remedy{"see `" + command + "` for why the provider cannot be reached", command}
	}
	if mentions(why, note.WaitsForRemovals(), note.WaitsForHook("", ""), note.RefreshLacksSurge("", "")) {
		return f.remedyForBound(g)
	}
	if g.Exclusive {
		return f.remedyForFinishing(g)
	}
	return remedy{}
}

// remedyForBound returns what makes room below the runaway bound.
func (f *finder) remedyForBound(g *autoscaling.Group) remedy {
	for i := range f.Instances(g.UID) {
		if r := remedyForHook(g, i); r.command != "" && i.State.LeavingForGood() {
			return r
		}
	}
	if r := f.remedyForFinishing(g); r.command != "" || g.Exclusive {
		return r
	}
	size := g.Max + max(1, g.Desired-assess.StandingCapacity(f.Reader, g.UID))
	return remedy{"a higher max_size makes room", raiseMaxCommand(g, size)}
}

func remedyForHook(g *autoscaling.Group, i *autoscaling.Instance) remedy {
	for n := range i.Waits {
		if w := &i.Waits[n]; w.Open() {
			advice := fmt.Sprintf("hook %s holds instance %s: check the program behind it, or complete it yourself", w.Hook, i.ID)
			if w.Job != nil {
				advice = fmt.Sprintf("instance %s waits for the job of hook %s: completing the hook cancels that job", i.ID, w.Hook)
			}
			return remedy{advice, completeCommand(g, i, w)}
		}
	}
	return remedy{}
}

// resizeByHand is the remedy that passes by whatever holds rules and tasks.
func resizeByHand(g *autoscaling.Group, size int32) remedy {
	size = min(max(size, g.Min), g.Max)
	return remedy{"remove the cause, or set the size yourself", asctl(g.Namespace, "group set-desired", g.ID, formatSize(size))}
}

func formatSize(size int32) string { return strconv.Itoa(int(size)) }
