package explain

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/autoscaling/phrase"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/versions"
)

// classObstacle is the class of a cause that keeps launches back although none has failed.
const classObstacle = "obstacle"

// condition returns the finding for a condition. Its type and reason give the severity and what happens next. Its
// message has the cause, from which the advice follows.
func (f *finder) condition(g *autoscaling.Group, c autoscaling.Condition) Finding {
	name := autoscaling.GroupResource(g.Namespace, g.ID)
	w := wordsOfCondition(f.Reader, g, c)
	found := Finding{
		Kind: string(c.Type), Severity: w.severity, Resource: name, Group: name,
		Problem: c.Message.String(), Next: w.next, Since: c.Time,
	}
	if flags, isForLogs := strings.CutPrefix(w.command, "instance logs GROUP"); isForLogs {
		found.Command = f.groupLogsCommand(g, strings.Fields(flags)...)
	} else if w.command != "" {
		found.Command = asctl(g.Namespace, strings.ReplaceAll(w.command, "GROUP", g.ID))
	}
	switch c.Type {
	case autoscaling.ConditionAboveDesired:
		if v, isHeld := f.heldSurplus(g, true); isHeld && c.Reason == "PROTECTED" {
			way := remedyForHold(f.Reader, v)
			found.Advice = fmt.Sprintf("instance %s stays: %s", v.Instance().ID, way.advice)
			found.Command = way.command
		}
	case autoscaling.ConditionBelowDesired, autoscaling.ConditionNoCapacity:
		f.adviseOnShortage(&found, g, c.Message)
	case autoscaling.ConditionLaunchSuspended:
		found.Problem = fmt.Sprintf("%s of group %s failed in a row", countOf(g.LaunchFailures, "launch"), g.ID)
		f.adviseOnLaunches(&found, g, g.LastLaunchError)
	case autoscaling.ConditionDependencyMissing:
		f.adviseOnDependency(&found, g, c.Message)
	case autoscaling.ConditionNotRolledOut:
		f.adviseOnRollback(&found, g)
	case autoscaling.ConditionProviderDown:
		adviseOnProvider(&found, c)
	case autoscaling.ConditionConnectionsMayRunOut, autoscaling.ConditionConnectionsLow:
		adviseOnConnections(&found, c)
	case autoscaling.ConditionHealthStorm:
		found.Advice = "look for a cause that the instances share, such as their database; " +
			"to replace them anyway, set `healthCheck.stormThreshold` to 100"
	case autoscaling.ConditionNoScaleIn:
		found.Advice = "if the group should shrink by itself, add a rule with a target, " +
			"or let one act that only observes"
	case autoscaling.ConditionWarmPoolShort:
		if c.Reason == "LAUNCHES_FAIL" {
			found.explainBy(launchFailure(f.Reader, g, g.WarmError))
		}
	case autoscaling.ConditionZoneImbalance:
		if _, isHeld := c.Message.Find(note.ZoneHeld("", "", "", "")); isHeld {
			found.explainBy(launchFailure(f.Reader, g, c.Message))
		}
	}
	return found
}

// fraction matches the part of a second that a time in a note has.
var fraction = regexp.MustCompile(`\.\d+`)

// adviseOnShortage words why a group has less than its desired capacity.
func (f *finder) adviseOnShortage(found *Finding, g *autoscaling.Group, message note.Note) {
	why := message
	if values, _ := message.Find(note.Missing("", "")); len(values) == 2 {
		found.Problem = fmt.Sprintf("group %s is %s below its desired capacity of %d", g.ID, values[0], g.Desired)
		why = values[1]
	}
	if values, _ := why.Find(note.NextLaunch("", "")); len(values) > 0 {
		when := fraction.ReplaceAllString(values[0].String(), "")
		found.Next = "the next launch is at " + when + ", and the pause grows with each failure"
	}
	if slices.ContainsFunc([]note.Note{note.CrashLoop("", ""), note.UnhealthyLoop("", "", "")}, why.SameCode) {
		found.Problem = fmt.Sprintf("instances of group %s fail soon after they enter service", g.ID)
	}
	if _, hasFinished := why.Find(note.MachineFinished("")); hasFinished {
		found.Problem = fmt.Sprintf("instances of group %s exit soon after they start", g.ID)
		found.Next = "launches continue after a pause"
	}
	if why.SameCode(note.BackupStops("")) || f.isStoppedAsPlanned(g) {
		found.Severity = Notice // or each night would send an alert
	}
	if why != message || reportsFailure(why) {
		f.adviseOnObstacle(found, g, why)
	}
}

// reportsFailure reports whether launches are held because earlier ones have failed.
func reportsFailure(why note.Note) bool {
	holds := []note.Note{
		note.NextLaunch("", ""), note.LaunchesFailed("", ""), note.HeldAfterFailures(""),
		note.CrashLoop("", ""), note.UnhealthyLoop("", "", ""),
	}
	return slices.ContainsFunc(holds, why.SameCode)
}

// awaitedHost returns the host whose volume or machine keeps an exclusive group from launching, or "".
func awaitedHost(why note.Note) string {
	if values, _ := why.Find(note.VolumeStays("", "")); len(values) > 1 {
		return values[1].String()
	}
	if values, _ := why.Find(note.ExclusiveNeedsFence("")); len(values) > 0 {
		return values[0].String()
	}
	return ""
}

// adviseOnObstacle gives the finding the cause that keeps launches back, and the advice for it.
func (f *finder) adviseOnObstacle(found *Finding, g *autoscaling.Group, why note.Note) {
	if reportsFailure(why) {
		f.adviseOnLaunches(found, g, why)
		return
	}
	if why.SameCode(note.LaunchLimitReached("")) {
		f.adviseOnLaunchLimit(found, g, why)
		return
	}
	found.Cause = why.String()
	found.class = classObstacle
	provider := assess.ProviderOf(f.Reader, g)
	if h := f.Host(provider, awaitedHost(why)); h != nil && h.IsSilent() && !h.StoreChanged {
		found.Advice, found.Command = adviseOnSilence(f.Reader, h, waitOfGroup(f.Reader, g, h))
	} else if values, _ := why.Find(note.VolumeStays("", "")); len(values) > 1 {
		host := values[1].String()
		found.Command = asctl("default", "host", "describe", provider+"/"+host)
		if mentions(why, note.HostMemoryFree("", 0), note.HostCPUFree("", 0)) {
			found.Advice = "to keep the data, lower `memoryMib` or `cpuMillis` (in a Compose file, `mem_limit` or `cpus`), " +
				"free capacity on that host, or use `asctl volume move`"
		}
		if where, move := splitVolumes(f.Reader, g, assess.ConfigurationOf(f.Reader, g)); move != "" {
			found.Advice = where + ": bring them together"
			found.Command = move
		}
		if h := f.Host(provider, host); h == nil || h.LostSince != 0 {
			found.Advice = "bring host " + host + " back; only if its data is lost, let the group start without it"
			found.Command = asctl(g.Namespace, "group", "release-volume", g.ID)
		}
		if h := f.Host(provider, host); hasBackup(f.Reader, g) && hasLostVolume(f.Reader, h, values[0].String()) {
			found.Advice = "its host is gone, so restore the volume from its backup"
			found.Command = restoreCommand(g)
		}
	} else if values, _ := why.Find(note.ExclusiveNeedsFence("")); len(values) > 0 {
		found.Advice = "bring the host back; only if you know that it is off, say so"
		found.Command = asctl("default", "host", "lost", provider+"/"+values[0].String(), "--fenced")
	} else if _, isFull := why.Find(note.HostsFull("")); isFull {
		found.Cause = "no host can take another instance: " + found.Cause
		found.Advice = "add or repair a host, or ask for less in configuration " + g.Configuration.ID +
			": see `memoryMib`, `cpuMillis` and `hostSelector`"
		found.Command = asctl("default", "host", "list")
		if mentions(why, note.SizeIsMeasured("", ""), note.SizeIsReserved("", "")) {
			found.Advice = "add a host, or lower the desired capacity; if an instance needs less memory, say how much"
			found.Command = asctl(g.Namespace, "group update", g.ID, "--memory-reservation-mib", "SIZE")
		}
		found.adviseOnPlatform(found.Cause) // which may keep a host group from renting
		if hosts := f.HostGroup(provider); hosts != nil && mentions(why, note.ProviderDown()) {
			found.Advice = "see `" + asctl(hosts.Namespace, "explain", "group", hosts.ID) + "` for why the provider cannot be reached"
		}
	} else if mentions(why, note.QuotaReached("", "", "", "")) {
		found.Command = quotaCommand(g)
	} else if values, _ := why.Find(note.TypesTooHeavy("", "")); len(values) > 0 {
		weight, _ := strconv.Atoi(values[0].String()) // the note has a number there
		found.Command = asctl(g.Namespace, "group", "update", g.ID, "--max", strconv.Itoa(int(g.Desired)+weight))
	}
}

// adviseOnLaunches is explainBy for a failed launch. If the version that a rollback returns to no longer starts, the
// way out is the version that the group names, unless that has failed too.
func (f *finder) adviseOnLaunches(found *Finding, g *autoscaling.Group, why note.Note) {
	failed := launchFailure(f.Reader, g, why)
	found.explainBy(failed)
	if f.sourceFails(g) && !failed.lacksDependency() && f.targetFailure(g) == nil {
		found.Advice = fmt.Sprintf("the earlier version %s no longer starts, so deploy the group's version again",
			g.Refresh.Source)
		found.Command = asctl(g.Namespace, "group", "refresh", g.ID, "--wait")
	}
}

func (f *finder) sourceFails(g *autoscaling.Group) bool {
	isBack := g.Refresh.Governs() && !g.Refresh.Advances()
	return isBack && g.LaunchFailures > 0 && versions.OutdatedCount(f.Reader, g) == 0
}

// adviseOnDependency makes a host that lacks the image a warning while the group serves.
func (f *finder) adviseOnDependency(found *Finding, g *autoscaling.Group, message note.Note) {
	found.Problem = "group " + g.ID + " lacks something that new instances need"
	found.explainBy(launchFailure(f.Reader, g, message))
	if found.class == "provider" {
		found.Cause = message.String() // no instance has failed yet
		found.Command = asctl(g.Namespace, "configuration", "describe", g.Configuration.ID)
	}
	c := f.Counts(g.UID)
	if found.class == "image" && c.ByState[autoscaling.InService] > c.Unhealthy {
		found.Severity = Warning
	}
}

// blameless are the causes of a failed refresh that say nothing about its version.
var blameless = []note.Note{note.RefreshNotApproved(), note.RefreshStalled(""), note.RefreshFailedInOutage("")}

// adviseOnRollback words why the group does not launch the version that it names.
func (f *finder) adviseOnRollback(found *Finding, g *autoscaling.Group) {
	r := g.Refresh
	if r == nil {
		return
	}
	found.Problem = fmt.Sprintf("group %s still launches %s, because refresh %d to %s is %s",
		g.ID, r.Source, r.ID, r.Target, r.State)
	found.Cause = r.Cause.String()
	if assess.RunsTasks(g) && assess.HasLoadRule(f.Reader, g.UID) {
		found.Next += "; if the deploy has changed the queue, check that the load rule reads that of the earlier version"
	}
	found.Next += showRequestsOfRollback(g)
	if _, lacked := r.Cause.Find(note.RefreshLackedConnections("", "")); lacked {
		found.Advice = connectionsAdvice + "; then deploy again; if that is not the cause, apply a corrected manifest"
		return
	}
	mayWorkNextTime := g.PreDeploys.Failure != "" || r.Is(autoscaling.RefreshCancelled) ||
		slices.ContainsFunc(blameless, r.Cause.SameCode)
	if mayWorkNextTime {
		return
	}
	pin := asctl(g.Namespace, "group", "update", g.ID, "--configuration", r.Source.String())
	if failed := f.targetFailure(g); failed != nil {
		found.explainBy(*failed)
		found.class = "deploy" // the earlier version may fail in the same class, for another reason
		found.Advice = cmp.Or(found.Advice, "apply a corrected manifest")
		if !f.sourceFails(g) {
			found.Next += "; to keep the earlier version, run `" + pin + "`"
		}
	} else if !f.sourceFails(g) {
		found.Advice = "apply a corrected manifest, or keep the earlier version"
		found.Command = pin
	}
}

// targetFailure returns the error of the new instance for which the group's refresh has failed, or nil.
func (f *finder) targetFailure(g *autoscaling.Group) *failure {
	r := g.Refresh
	if _, isOfInstance := r.Cause.Find(note.RefreshInstanceFailed("", "")); !isOfInstance {
		return nil
	}
	failed := failureOf(f.Reader, g, f.ConfigurationVersion(r.Target.Configuration, r.Target.Version), r.Cause)
	failed.isPast = true
	return &failed
}

// adviseOnProvider proposes to give the machines up only if the provider has lost its data.
func adviseOnProvider(found *Finding, c autoscaling.Condition) {
	forget := asctl("default", "provider", "forget-machines", c.Reason)
	if strings.Contains(found.Problem, phrase.OtherStore) {
		found.Advice = "put the provider's data back; only if its machines are permanently lost, say so"
		found.Command = forget
		return
	}
	if found.adviseOnPlatform(found.Problem) {
		return
	}
	found.Advice = fmt.Sprintf("check that provider %s runs and that the nodes reach it; "+
		"if it refuses the credentials, correct them on each node, which needs no restart for a token or a secret in a file; "+
		"if its machines are permanently lost, run `%s`", c.Reason, forget)
}

// adviseOnOutage words why nothing is in service.
func (f *finder) adviseOnOutage(found *Finding, g *autoscaling.Group) {
	for _, c := range g.Conditions {
		isShortage := c.Type == autoscaling.ConditionBelowDesired || c.Type == autoscaling.ConditionNoCapacity
		if same := f.condition(g, c); isShortage && same.class != "" {
			found.class = same.class
			found.Cause = same.Cause
			found.Advice = same.Advice
			found.Command = cmp.Or(same.Command, found.Command)
			return
		}
	}
	if failed := presentFailure(f.Reader, g, f.now); failed != nil {
		found.explainBy(*failed)
	}
}

// replaceCommand returns the command that helps against what keeps an unhealthy instance.
func (f *finder) replaceCommand(g *autoscaling.Group, i *autoscaling.Instance, keptBy *assess.Obstacle) string {
	resume := func(p autoscaling.Process) string {
		return asctl(g.Namespace, "group", "resume-processes", g.ID, string(p))
	}
	switch {
	case keptBy.Is(assess.ByPause):
		return asctl(g.Namespace, "group", "resume", g.ID)
	case keptBy.Is(assess.ByReplaceSuspension):
		return resume(autoscaling.ProcessReplaceUnhealthy)
	case keptBy.Is(assess.ByTerminateSuspension):
		return resume(autoscaling.ProcessTerminate)
	case keptBy.Is(assess.ByLaunchSuspension):
		return resume(autoscaling.ProcessLaunch)
	case keptBy.Is(assess.ByFullHosts):
		return asctl("default", "host", "list")
	case keptBy.Is(assess.ByLaunchLimit) && g.LaunchFailures == 0:
		return launchLimitCommand(g)
	case keptBy.Is(assess.ByStorm):
		return f.groupLogsCommand(g, "--tail", "20")
	case keptBy.Is(assess.ByProvider):
		return ""
	case g.LaunchFailures > 0:
		return launchFailure(f.Reader, g, g.LastLaunchError).cause().command
	}
	return asctl(g.Namespace, "instance", "remove", g.ID+"/"+string(i.ID))
}
