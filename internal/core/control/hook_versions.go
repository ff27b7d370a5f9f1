package control

import (
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/fsm"
)

// A launch job belongs to the version that its group names when the job is set, and to later ones. Each earlier version keeps
// the job that it had, or none, so that a rollback launches it as it was. So does a later version that a pin has left, until
// the group names it again.

// maxFormerJobs is the number of former jobs beyond which a hook forgets those of unused versions.
const maxFormerJobs = 10

func hasLaunchJob(h *autoscaling.LifecycleHook) bool {
	return h.Job != nil && h.Transition == autoscaling.TransitionLaunching
}

// formerJobs returns the former jobs of a hook that changes from was to h.
func formerJobs(r fsm.Reader, g *autoscaling.Group, h, was *autoscaling.LifecycleHook) []autoscaling.FormerJob {
	named, _ := assess.NamedVersion(r, g)
	if named == nil || !hasLaunchJob(h) {
		return nil
	}
	replaced := autoscaling.FormerJob{ByProgram: was.Transition == autoscaling.TransitionLaunching && !was.Retired}
	if hasLaunchJob(was) {
		replaced = autoscaling.FormerJob{Job: was.Job, JobGroup: was.JobGroup}
	}
	inUse := versionsInUse(r, g, named)
	former := slices.Clone(was.Former)
	for _, v := range inUse {
		replaced.Configuration = v.Configuration
		replaced.LastVersion = r.Configuration(v.Configuration).Latest
		former = append(former, replaced)
	}
	if h.NextVersion {
		return forgetUnused(endFormerJobs(keepLaterJobs(former, named, inUse), named.Configuration, named.Version+1), inUse)
	}
	return forgetUnused(beginJob(former, h, named, inUse), inUse)
}

// beginJob gives the hook's present job to the named version, to later ones, and to those in use with equal content.
// Instances stay at such a version when a failed deploy is reverted, so the next rollback launches it.
func beginJob(former []autoscaling.FormerJob, h *autoscaling.LifecycleHook, named *autoscaling.ConfigurationVersion,
	inUse []*autoscaling.ConfigurationVersion,
) []autoscaling.FormerJob {
	former = keepLaterJobs(former, named, inUse)
	for _, v := range inUse {
		if v.Digest != named.Digest {
			continue
		}
		former = withoutSingleJob(former, v)
		n := autoscaling.FormerIndex(former, v.Configuration, v.Version)
		if n < 0 {
			continue
		}
		earlier := former[n]
		earlier.LastVersion = v.Version - 1
		own := autoscaling.FormerJob{Configuration: v.Configuration, LastVersion: v.Version}
		if !h.Retired {
			own.Job = h.Job
			own.JobGroup = h.JobGroup
		}
		former = slices.Insert(slices.Clone(former), n, earlier, own)
	}
	return endFormerJobs(former, named.Configuration, named.Version)
}

// keepLaterJobs gives an entry of its own to each version in use that comes after the named one.
func keepLaterJobs(former []autoscaling.FormerJob, named *autoscaling.ConfigurationVersion, inUse []*autoscaling.ConfigurationVersion,
) []autoscaling.FormerJob {
	for _, v := range inUse {
		n := autoscaling.FormerIndex(former, v.Configuration, v.Version)
		isLater := v.Configuration == named.Configuration && v.Version > named.Version
		if n < 0 || !isLater || former[n].IsSingle {
			continue
		}
		own := former[n]
		own.LastVersion = v.Version
		own.IsSingle = true
		former = append([]autoscaling.FormerJob{own}, former...)
	}
	return former
}

func withoutSingleJob(former []autoscaling.FormerJob, v *autoscaling.ConfigurationVersion) []autoscaling.FormerJob {
	return slices.DeleteFunc(slices.Clone(former), func(f autoscaling.FormerJob) bool {
		return f.IsSingle && f.Configuration == v.Configuration && f.LastVersion == v.Version
	})
}

// endFormerJobs leaves the versions of the configuration from the first one on to the present job, except for single ones.
func endFormerJobs(former []autoscaling.FormerJob, configuration autoscaling.UID, first int32) (kept []autoscaling.FormerJob) {
	var singles []autoscaling.FormerJob
	for _, f := range former {
		if f.IsSingle {
			singles = append(singles, f)
			continue
		}
		if f.Configuration == configuration {
			f.LastVersion = min(f.LastVersion, first-1)
		}
		if hasVersions := f.LastVersion > 0 && autoscaling.FormerIndex(kept, f.Configuration, f.LastVersion) < 0; hasVersions {
			kept = append(kept, f)
		}
	}
	return append(singles, kept...)
}

func forgetUnused(former []autoscaling.FormerJob, inUse []*autoscaling.ConfigurationVersion) (kept []autoscaling.FormerJob) {
	for n, f := range former {
		hasIt := func(v *autoscaling.ConfigurationVersion) bool {
			return autoscaling.FormerIndex(former, v.Configuration, v.Version) == n
		}
		if isRecent := n >= len(former)-maxFormerJobs; isRecent || slices.ContainsFunc(inUse, hasIt) {
			kept = append(kept, f)
		}
	}
	return kept
}

// beginAwaitedJobs gives the jobs that waited for the group's next version to the one that it names now. It has
// launched the previous one until now.
func beginAwaitedJobs(tx *fsm.Tx, g *autoscaling.Group, named, previous *autoscaling.ConfigurationVersion) {
	forgetRetired(tx, g, named)
	for _, was := range hooksAwaitingVersion(tx.Reader, g) {
		h := *was
		h.NextVersion = false
		isInPresentRange := autoscaling.FormerIndex(withoutSingleJob(h.Former, named), named.Configuration, named.Version) < 0
		if was.NextVersion || isInPresentRange {
			h.Former = beginJob(h.Former, &h, named, append(versionsInUse(tx.Reader, g, named), previous))
			hadFormerJob := autoscaling.FormerIndex(was.Former, named.Configuration, named.Version) >= 0
			if hadFormerJob { // which its warm instances have run
				h.UpdateTime = tx.Now()
			}
			tx.PutLifecycleHook(&h)
		}
	}
}

func isSameVersion(v, other *autoscaling.ConfigurationVersion) bool {
	return other != nil && v.Configuration == other.Configuration && v.Version == other.Version
}

// hooksAwaitingVersion returns the hooks whose job waits for the next version, or for the end of a pin.
func hooksAwaitingVersion(r fsm.Reader, g *autoscaling.Group) (hooks []*autoscaling.LifecycleHook) {
	isSingle := func(f autoscaling.FormerJob) bool { return f.IsSingle }
	for h := range r.HooksWithRetired(g.UID) {
		if h.NextVersion || slices.ContainsFunc(h.Former, isSingle) {
			hooks = append(hooks, h)
		}
	}
	return hooks
}

// retire keeps the jobs that a deleted hook had for earlier versions. A new hook with its id takes them over.
func retire(tx *fsm.Tx, g *autoscaling.Group, was *autoscaling.LifecycleHook, beforeDeploy bool) error {
	named, _ := assess.NamedVersion(tx.Reader, g)
	if named == nil || !hasLaunchJob(was) {
		return nil
	}
	h := *was
	h.NextVersion = beforeDeploy
	h.Retired = true
	h.Former = formerJobs(tx.Reader, g, &h, was)
	h.Job = nil
	h.UpdateTime = tx.Now()
	for n := range h.Former {
		h.Former[n].ByProgram = false
	}
	tx.PutLifecycleHook(&h)
	forgetRetired(tx, g, named)
	if retired := count(tx.HooksWithRetired(g.UID)) - count(tx.LifecycleHooks(g.UID)); retired > autoscaling.MaxHooks {
		return autoscaling.Errorf(autoscaling.WrongState,
			"group %s already keeps the jobs of %d pruned hooks for a rollback: `asctl hook delete` ends that of %s for all versions",
			g.ID, autoscaling.MaxHooks, h.ID)
	}
	return nil
}

func retiredHook(r fsm.Reader, group autoscaling.UID, id string) *autoscaling.LifecycleHook {
	for h := range r.HooksWithRetired(group) {
		if h.Retired && h.ID == id {
			return h
		}
	}
	return nil
}

// forgetRetired deletes the retired hooks that have no job for a version in use.
func forgetRetired(tx *fsm.Tx, g *autoscaling.Group, named *autoscaling.ConfigurationVersion) {
	for _, h := range slices.Collect(tx.HooksWithRetired(g.UID)) {
		hasJob := func(v *autoscaling.ConfigurationVersion) bool {
			job, _ := h.JobFor(v.Configuration, v.Version)
			return job != nil
		}
		if h.Retired && !h.NextVersion && !slices.ContainsFunc(versionsInUse(tx.Reader, g, named), hasJob) {
			tx.DeleteLifecycleHook(g.UID, h.ID)
		}
	}
}
