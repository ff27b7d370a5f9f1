package storage

import (
	"fmt"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/fsm"
)

// An exclusive group inherits the volume that it had at a path, unless its version names another one there. Only the
// host knows whether the image still declares the path, so the volume binds until the group has served without it.

// InheritedHomes returns the records of the volumes that the version, which may be nil, gets without naming them.
func InheritedHomes(r fsm.Reader, g *autoscaling.Group, v *autoscaling.ConfigurationVersion) []*autoscaling.VolumeHome {
	if !g.Exclusive || v == nil {
		return nil
	}
	var homes []*autoscaling.VolumeHome
	for home := range r.VolumesMountedBy(g.Namespace, g.ID) {
		if home.Left || home.Provider != v.Template.Provider {
			continue
		}
		isNamed := slices.Contains(g.FollowedVolumes(v), home.Name)
		if !isNamed && v.Inherits(home.Mount.Path) {
			homes = append(homes, home)
		}
	}
	return homes
}

// HeirOf returns the group that inherits the volume with a version in use, or nil.
func HeirOf(r fsm.Reader, home *autoscaling.VolumeHome) *autoscaling.Group {
	g := r.GroupByID(home.Mount.Namespace, home.Mount.Group)
	inherits := func(v *autoscaling.ConfigurationVersion) bool { return slices.Contains(InheritedHomes(r, g, v), home) }
	if g == nil || !slices.ContainsFunc(VersionsInUse(r, g), inherits) {
		return nil
	}
	return g
}

// rivalHeir returns the volume's heir if that keeps g from it. Within a namespace it does so only while it runs, and
// not to the groups that share the volume.
func rivalHeir(r fsm.Reader, g *autoscaling.Group, home *autoscaling.VolumeHome) *autoscaling.Group {
	heir := HeirOf(r, home)
	if heir == nil || heir.UID == g.UID {
		return nil
	}
	competes := Runs(r, heir) && !g.Shares(home.Name)
	if competes || heir.Namespace != g.Namespace {
		return heir
	}
	return nil
}

// describeNamer returns why the heir of a kept volume has to wait, or "": another group has taken the volume over by
// its name, and may write it again. That is so when a rename is undone, and the renamed group stays.
func describeNamer(r fsm.Reader, heir *autoscaling.Group, home *autoscaling.VolumeHome) note.Note {
	namer := recordedUser(r, home)
	if !home.Kept || namer == nil || namer.UID == heir.UID {
		return ""
	}
	isOnlyWriter := namer.Namespace == heir.Namespace && !namer.Shares(home.Name) && mayWrite(r, namer, home.Name)
	if !isOnlyWriter {
		return ""
	}
	return note.Text(fmt.Sprintf("group %s has taken over volume %s, which was kept for this group: delete that group, "+
		"or give this one another name", namer.ID, home.Name))
}

// Runs reports whether the group has an instance or a job, or is to get an instance.
func Runs(r fsm.Reader, g *autoscaling.Group) bool {
	return g.Desired > 0 || r.Counts(g.UID).InstancesAndJobs() > 0
}

// DoubtOfNewVolume returns the doubt about a volume that is created now, or nil if all of the user's own hosts respond.
func DoubtOfNewVolume(r fsm.Reader, provider string) *autoscaling.VolumeDoubt {
	var silent []string
	for h := range r.Hosts(provider) {
		if h.IsSilent() && !h.Missing && !h.IsBought() {
			silent = append(silent, h.ID)
		}
	}
	if len(silent) == 0 {
		return nil
	}
	return &autoscaling.VolumeDoubt{Hosts: silent}
}
