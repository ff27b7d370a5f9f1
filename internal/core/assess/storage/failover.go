package storage

import (
	"maps"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/fsm"
)

// An exclusive group with failover gives up a machine without data when its host is lost. The record stays until the
// host responds and the machine is removed, but nothing waits for it.

// FailsOver reports whether the instance or job is given up without a person once its host is lost.
func FailsOver(r fsm.Reader, i *autoscaling.Instance) bool {
	g := r.Group(i.Group)
	return g != nil && g.FailsOver() && describeData(r, g, i) == ""
}

// HasFailedOver reports whether the group has left the instance or job behind on a lost host.
func HasFailedOver(r fsm.Reader, i *autoscaling.Instance) bool {
	if !i.HostLost || assess.IsStaying(i) {
		return false
	}
	h := r.Host(i.Provider, i.Host)
	return h != nil && h.LostSince != 0 && FailsOver(r, i)
}

// CountFailedOver returns how many instances the group has left behind on lost hosts.
func CountFailedOver(r fsm.Reader, g *autoscaling.Group) (n int32) {
	for i := range r.Instances(g.UID) {
		if HasFailedOver(r, i) {
			n++
		}
	}
	return n
}

// describeData returns which data the group has, or may have, on the host of its instance or job; or "". A volume
// counts also if it is only read, or released.
func describeData(r fsm.Reader, g *autoscaling.Group, i *autoscaling.Instance) note.Note {
	v := r.ConfigurationVersion(i.Configuration, i.Version)
	if v == nil {
		return note.GroupMayHaveData()
	}
	if named := autoscaling.Volumes(v.Template.ProviderConfig); len(named) > 0 {
		return note.GroupHasVolume(slices.Sorted(maps.Keys(named))[0])
	}
	for _, home := range VolumeHomes(r, g, v) {
		if home.Host == i.Host {
			return note.GroupHasVolume(home.Name)
		}
	}
	wasReplaced := i.Served && i.HostLost && !assess.IsStaying(i) // a restore does not undo that
	isCurrent := i.SurveyedIn == r.Cluster().Incarnation || wasReplaced
	if i.SurveyedIn == "" || !isCurrent {
		return note.GroupMayHaveData()
	}
	return ""
}

// NeedsSurvey reports whether only the engine can tell if the running machine of an exclusive group has data.
func NeedsSurvey(r fsm.Reader, g *autoscaling.Group, i *autoscaling.Instance) bool {
	if !i.MachineRunning || i.SurveyedIn == r.Cluster().Incarnation {
		return false
	}
	return describeData(r, g, i) == note.GroupMayHaveData()
}
