package inspect

import (
	"slices"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/moves"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
)

// moveReserve is what the target must have free besides the volumes, so that containers still start there.
const moveReserve = 64 << 20

// orphanTimeout is how long a move waits for the removal of an orphan.
const orphanTimeout = 3 * time.Minute

// MoveCheck compares a move with what its hosts report, while the groups still run.
type MoveCheck struct {
	Reader         fsm.Reader
	Move           *moves.Move
	Source, Target []providers.Volume
	FreeBytes      *int64 // on the target; nil: unknown

	groups []*autoscaling.Group
}

// Judge returns what has to be copied, or why the move cannot take place.
func (c MoveCheck) Judge() (content moves.Content, why note.Note) {
	c.groups = c.Move.Groups(c.Reader)
	if c.Move.IsRestore() {
		return c.judgeRestore()
	}
	content.Volumes = c.volumes()
	for _, home := range c.Move.Homes {
		// A volume that groups list and none has mounted has no data. Its record must not lead them to a namesake.
		isHarmless := len(content.Volumes) > 0 && volumeNamed(c.Target, home.Name) == nil
		if volumeNamed(c.Source, home.Name) == nil && !isHarmless {
			return content, note.MoveLacksVolume(c.Move.Source, home.Name)
		}
	}
	for _, name := range content.Volumes {
		volume := volumeNamed(c.Source, name)
		if why := c.obstacleOn(c.Move.Source, volume); why != "" {
			return content, why
		}
		content.SizeBytes += sizeOfVolume(volume)
		namesake := volumeNamed(c.Target, name)
		if namesake == nil || namesake.Mark == providers.VolumeIncomplete {
			continue
		}
		if why := c.obstacleOn(c.Move.Target, namesake); why != "" {
			return content, why
		}
		content.Namesakes = append(content.Namesakes, name)
		content.SizeBytes += sizeOfVolume(namesake)
	}
	return content, c.lackOfSpace(content.SizeBytes)
}

func (c MoveCheck) lackOfSpace(bytes int64) note.Note {
	if needed := bytes + moveReserve; c.FreeBytes != nil && *c.FreeBytes < needed {
		return note.MoveLacksSpace(c.Move.Target, *c.FreeBytes>>20, needed>>20)
	}
	return ""
}

// volumes returns those of the source that the groups would miss on the target, with the kept ones that lie in them.
func (c MoveCheck) volumes() (names []string) {
	for _, v := range c.Source {
		if c.Move.HasHome(v.Name) || c.wouldBeMissed(v) {
			names = append(names, v.Name)
		}
	}
	for n := 0; n < len(names); n++ { // ends, because no volume is added twice
		for _, v := range c.Source {
			liesInIt := v.Kept != nil && v.Kept.Below == names[n] && v.Mark == ""
			if liesInIt && !slices.Contains(names, v.Name) {
				names = append(names, v.Name)
			}
		}
	}
	slices.Sort(names)
	return names
}

// wouldBeMissed is for a volume that the groups do not follow. One that they only read may be on each host.
func (c MoveCheck) wouldBeMissed(v providers.Volume) bool {
	namesake := volumeNamed(c.Target, v.Name)
	isOnTarget := namesake != nil && namesake.Mark == ""
	for _, g := range c.groups {
		mounts, writes := assess.ConfigurationOf(c.Reader, g).Mounts(v.Name)
		wouldBeEmpty := mounts && !isOnTarget
		if writes || wouldBeEmpty {
			return v.Mark == ""
		}
	}
	return slices.ContainsFunc(v.Users, func(u providers.VolumeUser) bool { return u.Writable && c.stops(u) })
}

// stops reports whether the move removes the container.
func (c MoveCheck) stops(u providers.VolumeUser) bool {
	i := c.Reader.FindInstance(autoscaling.InstanceID(u.Instance))
	return i != nil && !i.State.Final() && slices.Contains(c.groups, c.Reader.Group(i.Group))
}

// AwaitsOrphan reports whether the target's copy of a volume has the container of an instance that was given up, as on a
// fenced host that has returned. The leader is about to remove that.
func (c MoveCheck) AwaitsOrphan(now autoscaling.Time) bool {
	isOrphan := func(u providers.VolumeUser) bool {
		i := c.Reader.FindInstance(autoscaling.InstanceID(u.Instance))
		return i != nil && i.State.Final()
	}
	hasOrphan := func(v providers.Volume) bool { return c.Move.HasHome(v.Name) && slices.ContainsFunc(v.Users, isOrphan) }
	return slices.ContainsFunc(c.Target, hasOrphan) && now.Sub(c.Move.StartTime) < orphanTimeout
}

func (c MoveCheck) obstacleOn(host string, v *providers.Volume) note.Note {
	isSource := host == c.Move.Source
	blocks := func(u providers.VolumeUser) bool {
		goesOn := u.Running && !c.stops(u)
		return goesOn || !isSource // an engine removes no volume that a container has
	}
	switch {
	case isSource && v.Mark != "":
		return note.MoveLacksVolume(host, v.Name)
	case c.isOfOtherGroup(host, v.Name):
		return note.MoveMeetsOwner(v.Name, host)
	case slices.ContainsFunc(v.Users, blocks):
		return note.MoveMeetsUser(v.Name, host)
	}
	return ""
}

// isOfOtherGroup reports whether the move would take a volume from another namespace, or from a group that stays.
func (c MoveCheck) isOfOtherGroup(host, name string) bool {
	owner := c.Reader.VolumeOwner(c.Move.Provider, name, host)
	if owner == nil || slices.ContainsFunc(c.groups, owner.Is) {
		return false
	}
	if !slices.ContainsFunc(c.groups, func(g *autoscaling.Group) bool { return g.Namespace == owner.Namespace }) {
		return true
	}
	g := c.Reader.GroupByID(owner.Namespace, owner.Group)
	if g == nil {
		return false
	}
	mounts, _ := assess.ConfigurationOf(c.Reader, g).Mounts(name)
	return mounts
}

func volumeNamed(listed []providers.Volume, name string) *providers.Volume {
	if n := slices.IndexFunc(listed, func(v providers.Volume) bool { return v.Name == name }); n >= 0 {
		return &listed[n]
	}
	return nil
}

func sizeOfVolume(v *providers.Volume) int64 {
	if v.SizeBytes == nil {
		return 0
	}
	return *v.SizeBytes
}
