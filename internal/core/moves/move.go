// Package moves takes a move of volumes to another host through its phases. It is pure: package keeper calls the hosts,
// and reports here. DESIGN.md has the reasons for these invariants:
//
//   - The records name the source until the move has succeeded, and no group that follows them starts meanwhile.
//     Only the jobs of their hooks do, on the source and before the copy.
//   - The source is not changed before the state says that the target has all the data.
//   - A move ends with the copy of its home unmarked, and the other one marked, gone, or due for a cleanup.
//   - A move waits for a single host only if that has newer data than the other.
//   - A restore that overwrites a volume ends with all of the backups' data or all of the old, unless its host is gone.
package moves

import (
	"slices"
	"strings"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess/storage"
	"github.com/asctl/as/internal/fsm"
)

// Move is a move as one state has it.
type Move struct {
	autoscaling.VolumeMove
	Provider string
	Source   string // "" for a restore
	Homes    []*autoscaling.VolumeHome
}

// ID identifies a move that has begun.
func (m *Move) ID() autoscaling.ActivityID { return m.Activities[0] }

// All returns the moves that have not ended.
func All(r fsm.Reader) (all []*Move) {
	for home := range r.VolumeHomes() {
		if home.Move == nil {
			continue
		}
		n := slices.IndexFunc(all, func(m *Move) bool { return m.ID() == home.Move.Activities[0] })
		if n < 0 {
			n = len(all)
			all = append(all, &Move{VolumeMove: *home.Move, Provider: home.Provider})
		}
		if !home.Move.IsRestore() {
			all[n].Source = home.Host
		}
		all[n].Homes = append(all[n].Homes, home)
	}
	return all
}

// Find returns the move of an activity, or nil if it has ended.
func Find(r fsm.Reader, id autoscaling.ActivityID) *Move {
	for _, m := range All(r) {
		if slices.Contains(m.Activities, id) {
			return m
		}
	}
	return nil
}

// Of returns the move that takes a volume along or keeps old data in it, or nil.
func Of(r fsm.Reader, provider, volume string) *Move {
	for _, m := range All(r) {
		isAmong := m.HasHome(volume) || slices.Contains(m.Volumes, strings.TrimSuffix(volume, m.BackupSuffix()))
		if m.Provider == provider && isAmong {
			return m
		}
	}
	return nil
}

// From returns a volume that is being moved away from the host, or nil. A rented host must not be given back meanwhile.
func From(r fsm.Reader, h *autoscaling.Host) *autoscaling.VolumeHome {
	for home := range r.VolumeHomes() {
		if home.Move != nil && home.Provider == h.Provider && home.Host == h.ID {
			return home
		}
	}
	return nil
}

// Propose returns the move of a volume with all that must be on one host with it: the other volumes of its groups, and
// so on along the chain. Those that are on another host stay there.
func Propose(r fsm.Reader, home *autoscaling.VolumeHome, target *autoscaling.Host) *Move {
	m := &Move{
		VolumeMove: autoscaling.VolumeMove{Target: target.ID, TargetStore: target.Store},
		Provider:   home.Provider, Source: home.Host, Homes: []*autoscaling.VolumeHome{home},
	}
	for known := 0; known < len(m.Homes); { // ends, because no record is added twice
		known = len(m.Homes)
		for _, g := range m.Groups(r) {
			for _, other := range followedBy(r, g) {
				isBeside := other.Provider == m.Provider && other.Host == m.Source
				if isBeside && !m.HasHome(other.Name) {
					m.Homes = append(m.Homes, other)
				}
			}
		}
	}
	return m
}

// HasHome reports whether the volume's record is among those that move.
func (m *Move) HasHome(volume string) bool {
	return slices.ContainsFunc(m.Homes, func(home *autoscaling.VolumeHome) bool { return home.Name == volume })
}

// addHomes takes along the records of copied volumes that no group follows, or that are newer than the move.
func (m *Move) addHomes(r fsm.Reader) {
	for _, name := range m.Volumes {
		home := r.VolumeHome(m.Provider, name)
		if home != nil && home.Host == m.Source && home.Move == nil {
			m.Homes = append(m.Homes, home)
		}
	}
}

// Groups returns those that follow one of the volumes.
func (m *Move) Groups(r fsm.Reader) []*autoscaling.Group { return Followers(r, m.Homes...) }

// Followers returns the groups that have to run on the host of one of the records, in order.
func Followers(r fsm.Reader, homes ...*autoscaling.VolumeHome) (groups []*autoscaling.Group) {
	isAmong := func(followed *autoscaling.VolumeHome) bool {
		return slices.ContainsFunc(homes, func(home *autoscaling.VolumeHome) bool {
			return home.Provider == followed.Provider && home.Name == followed.Name
		})
	}
	for g := range r.Groups("") {
		if slices.ContainsFunc(followedBy(r, g), isAmong) {
			groups = append(groups, g)
		}
	}
	return groups
}

func followedBy(r fsm.Reader, g *autoscaling.Group) (homes []*autoscaling.VolumeHome) {
	if !g.FollowsVolumes() || g.State == autoscaling.GroupDeleted {
		return nil
	}
	for _, v := range slices.Compact(storage.VersionsInUse(r, g)) {
		homes = append(homes, storage.VolumeHomes(r, g, v)...)
	}
	return slices.DeleteFunc(homes, func(home *autoscaling.VolumeHome) bool { return storage.IsVolumeTaken(r, g, home) })
}

// names lists the volumes for people.
func (m *Move) names() string {
	names := slices.Clone(m.Volumes)
	for _, home := range m.Homes {
		if !m.IsRestore() || m.fills(home.Name) {
			names = append(names, home.Name)
		}
	}
	slices.Sort(names)
	return strings.Join(slices.Compact(names), ", ")
}

// put writes the move into its records.
func (m *Move) put(tx *fsm.Tx) {
	for _, home := range m.Homes {
		changed := *home
		changed.Move = new(m.VolumeMove)
		tx.PutVolumeHome(&changed)
	}
}

// changeActivities changes those that the state has. A restore keeps the records of volumes, but not activities.
func (m *Move) changeActivities(tx *fsm.Tx, change func(*autoscaling.Activity)) {
	for _, id := range m.Activities {
		tx.ChangeActivity(id, func(a *autoscaling.Activity) bool {
			if !a.AwaitsMove() {
				return false
			}
			a.Move.IsRestore = m.IsRestore()
			change(a)
			return true
		})
	}
}
