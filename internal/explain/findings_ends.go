package explain

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/fsm"
)

// Kinds of findings about what a limit, a timeout or a host has ended.
const (
	KindOutOfMemory      = "OUT_OF_MEMORY"
	KindHostOutOfMemory  = "HOST_OUT_OF_MEMORY"
	KindStopTimedOut     = "STOP_TIMED_OUT"
	KindDrainTimedOut    = "DRAIN_TIMED_OUT"
	KindVolumeWasRemoved = "VOLUME_WAS_REMOVED"
)

// maxStopTimeout is the longest stop timeout that a configuration may have.
const maxStopTimeout = time.Hour

// forcedEnds adds the group's recent forced ends.
func (f *finder) forcedEnds(g *autoscaling.Group) {
	for _, found := range endFindings(f.Reader, g, f.now) {
		f.add(found)
	}
}

// forcedEnds says what the findings about the group's recent forced ends say.
func (t *explainer) forcedEnds() {
	for _, found := range endFindings(t.Reader, t.group, t.now) {
		remedy := found.Advice
		if found.Command != "" {
			remedy += ": `" + found.Command + "`"
		}
		t.add(Problem, found.Problem+"; "+remedy, found.Since)
	}
}

// memoryKills says how often processes of the instance were killed for memory.
func (t *explainer) memoryKills(i *autoscaling.Instance) {
	for e := range i.Timeline.All() {
		if assess.CountsKills(e) {
			t.add(Problem, e.Message.String(), e.Time)
		}
	}
}

// endFindings returns a finding for each kind of end that is recent, unless its limit was raised since.
func endFindings(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time) (all []Finding) {
	if len(g.ForcedEnds) == 0 || g.State == autoscaling.GroupDeleting || g.State == autoscaling.GroupDeleted {
		return nil
	}
	w := endWords{g: g}
	if v := assess.ConfigurationOf(r, g); v != nil {
		w.template = v.Template
	}
	name := autoscaling.GroupResource(g.Namespace, g.ID)
	for _, end := range g.ForcedEnds {
		if now >= end.ExpireTime() || w.isRaised(end) {
			continue
		}
		found := w.finding(end)
		found.Severity = cmp.Or(found.Severity, Warning)
		found.Resource = name
		found.Group = name
		found.Since = end.FirstTime
		all = append(all, found)
	}
	return all
}

// endWords describes the forced ends of a group that launches from the template.
type endWords struct {
	g        *autoscaling.Group
	template autoscaling.Template
}

// isRaised reports whether new instances get a higher limit than the one that caused the ends.
func (w endWords) isRaised(end autoscaling.ForcedEnd) bool {
	switch end.Kind {
	case autoscaling.EndMemoryLimit:
		isUnlimited := w.template.Provider != "" && w.template.MemoryMiB == 0
		return isUnlimited || w.template.MemoryMiB > end.MemoryMiB
	case autoscaling.EndStopTimeout:
		if check := w.g.BusyCheck; check != nil && end.Message.SameCode(note.KilledBusy("")) {
			return check.MaxBusyTime > end.Timeout
		}
		return cmp.Or(w.template.StopTimeout, autoscaling.DefaultStopTimeout) > end.Timeout
	case autoscaling.EndDrainTimeout:
		for _, b := range w.g.Balancers {
			if b.Provider+"/"+b.Pool == end.Place {
				return cmp.Or(b.DrainTimeout, autoscaling.DefaultDrainTimeout) > end.Timeout
			}
		}
	}
	return false
}

func (w endWords) finding(end autoscaling.ForcedEnd) Finding {
	g := w.g
	last := fmt.Sprintf("the last at %s", formatTime(end.LastTime))
	switch end.Kind {
	case autoscaling.EndMemoryLimit:
		return Finding{
			Kind: KindOutOfMemory,
			Problem: fmt.Sprintf("the memory limit of %d MiB has killed %s of group %s, %s in instance %s",
				end.MemoryMiB, countProcesses(end.Count), g.ID, last, end.Instance),
			Cause:   "the processes of an instance together needed more than memoryMib; if they stayed far below it, the host ran out",
			Next:    "a killed process loses its requests or its task; an instance whose first process is killed is replaced",
			Advice:  fmt.Sprintf("raise memoryMib, for example to %d, or run fewer workers in an instance", 2*end.MemoryMiB),
			Command: w.update("--memory-mib", strconv.Itoa(2*int(end.MemoryMiB))),
		}
	case autoscaling.EndHostMemory:
		return Finding{
			Kind: KindHostOutOfMemory,
			Problem: fmt.Sprintf("hosts without free memory have killed %s of group %s, %s in instance %s on host %s",
				countProcesses(end.Count), g.ID, last, end.Instance, end.Place),
			Cause:   "instances without memoryMib, or other programs, use memory that the host has not reserved for them",
			Advice:  "give each configuration on that host a memoryMib, or raise its `--reserved-memory-mib`",
			Command: asctl("default", "host describe", w.template.Provider+"/"+end.Place),
		}
	case autoscaling.EndStopTimeout:
		if end.Message.SameCode(note.KilledBusy("")) {
			return w.busyTimeFinding(end)
		}
		return Finding{
			Kind: KindStopTimedOut,
			Problem: fmt.Sprintf("the stop timeout of %s has killed %s of group %s, %s: %s",
				end.Timeout, countOf(end.Count, "instance"), g.ID, last, end.Instance),
			Cause:   "the program was still at work, or ignores the stop signal, as a shell that starts it without exec does",
			Next:    "what the program was doing is lost",
			Advice:  "raise stopTimeout above the longest task, or let the program exit on SIGTERM",
			Command: w.update("--stop-timeout", min(max(4*end.Timeout, time.Minute), maxStopTimeout).String()),
		}
	case autoscaling.EndDrainTimeout:
		return Finding{
			Kind: KindDrainTimedOut, Severity: Notice, // a WebSocket outlasts any timeout
			Problem: fmt.Sprintf("the drain timeout of %s in pool %s has passed for %s of group %s, %s: %s",
				end.Timeout, end.Place, countOf(end.Count, "instance"), g.ID, last, end.Instance),
			Cause:  "requests or connections were still open, sticky clients kept coming, or the balancer did not respond",
			Next:   "what was still open has ended with the instance",
			Advice: "if requests need longer, raise drainTimeout in the group's balancers",
		}
	}
	removal := strings.TrimPrefix(end.Message.String(), "warning: ")
	return Finding{
		Kind:    KindVolumeWasRemoved,
		Problem: fmt.Sprintf("instance %s of group %s started without its data: %s", end.Instance, g.ID, removal),
		Cause:   "something else removed the volume while no container used it, as `docker volume prune` does",
		Advice:  "if you need the data, restore the volume from a backup; do not prune volumes on the hosts of this group",
	}
}

// update returns the command that changes a setting of the group's configuration, if it has one.
func (w endWords) update(flag, value string) string {
	if w.g.Configuration.ID == "" {
		return ""
	}
	return failure{group: w.g, configuration: w.g.Configuration.ID}.updateCommand(flag, value)
}

func countProcesses(n int32) string {
	if n == 1 {
		return "1 process"
	}
	return fmt.Sprintf("%d processes", n)
}
