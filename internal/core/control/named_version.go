package control

import (
	"cmp"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/fsm"
)

// putVersions puts a configuration with its latest version v. The groups that name the latest or the default version
// follow if that has changed.
func putVersions(tx *fsm.Tx, c, was *autoscaling.Configuration, v *autoscaling.ConfigurationVersion, updated autoscaling.Event) {
	var groups []autoscaling.Group
	var before []groupVersions
	for g := range tx.GroupsUsing(c.UID) {
		follows := g.Configuration.Version == 0 && c.Latest != was.Latest
		if g.Configuration.UseDefault {
			follows = c.Default != was.Default
		}
		if !follows || g.State != autoscaling.GroupActive && g.State != autoscaling.GroupPaused {
			continue
		}
		isAwaited := len(hooksAwaitingVersion(tx.Reader, g)) > 0
		if isAwaited || assess.HasFailures(tx.Reader, g) || len(g.Kept) > 0 || g.RefreshesOnChange() || g.Refresh.Governs() {
			groups, before = append(groups, *g), append(before, versionsOf(tx.Reader, g))
		}
	}
	tx.PutConfiguration(c)
	if c.Latest != was.Latest {
		tx.PutConfigurationVersion(v)
	}
	tx.Emit(updated)
	left := assess.Portion
	for n := range groups {
		lifecycle.ResetLaunchFailures(tx, &groups[n])
		followNamedVersion(tx, &groups[n], before[n])
		was := groups[n]
		keepProgramSettings(tx, &was, &groups[n])
		recordNewCheck(tx, &was, &groups[n])
		lifecycle.PutGroup(tx, &groups[n])
		left -= lifecycle.RemoveOldLaunches(tx, groups[n].UID, left)
	}
}

// groupVersions are the version that a group names and the one that it launches. Both are nil if it names none.
type groupVersions struct {
	named, launch *autoscaling.ConfigurationVersion
	onChange      bool
}

func versionsOf(r fsm.Reader, g *autoscaling.Group) groupVersions {
	named, _ := assess.NamedVersion(r, g)
	return groupVersions{named: named, launch: assess.ConfigurationOf(r, g), onChange: g.RefreshesOnChange()}
}

// followNamedVersion does what follows for the caller's own copy of a group if the version that it names has changed, or
// if it has turned on_change on.
func followNamedVersion(tx *fsm.Tx, g *autoscaling.Group, before groupVersions) {
	named, _ := assess.NamedVersion(tx.Reader, g)
	changed := (named == nil) != (before.named == nil) || named != nil && named.Digest != before.named.Digest
	starts := named != nil && g.RefreshesOnChange() && (changed || !before.onChange)
	if named != nil && !isSameVersion(named, before.named) { // also with an equal digest
		beginAwaitedJobs(tx, g, named, cmp.Or(before.launch, named))
	}
	if starts && changed {
		lifecycle.RepeatPreDeploy(tx.Reader, g, named.Digest)
	}
	switch f := g.Refresh; {
	case !changed && !starts, starts && f.Advances() && f.Target.Digest == named.Digest:
	case starts && startRefresh(tx, g, named, cmp.Or(before.launch, named), RefreshGroupRequest{Fast: rollsBackTo(f, named)}):
	case f.Runs() && (starts || named == nil):
		cancelRefresh(tx, g, note.RefreshNotNeeded(), false)
	case f != nil && f.HoldsBack:
		released := *f
		released.HoldsBack = false
		lifecycle.SetRefresh(tx, g, released)
	}
}

// rollsBackTo reports whether a refresh to the version continues a rollback. That must not start to wait for canaries.
func rollsBackTo(f *autoscaling.RefreshStatus, v *autoscaling.ConfigurationVersion) bool {
	return f.Is(autoscaling.RefreshRollingBack) && f.Source.Digest == v.Digest
}
