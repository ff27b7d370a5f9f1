package placement

import (
	"cmp"
	"maps"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
)

// Spread is the distribution of a group's counted instances over its zones. A
// value with only Group set has no instances.
type Spread struct {
	Group *autoscaling.GroupSpec
	Crowd Crowd
	Hosts *Hosts // decide between equal zones; may be nil
	// lightest is the smallest capacity of one instance, by zone.
	lightest map[string]int32
}

// Add adds a counted instance.
func (s *Spread) Add(i *autoscaling.Instance) {
	if s.Crowd == nil {
		s.Crowd, s.lightest = Crowd{}, map[string]int32{}
	}
	w := i.Capacity()
	s.Crowd[i.Zone] += w
	if least, ok := s.lightest[i.Zone]; !ok || w < least {
		s.lightest[i.Zone] = w
	}
}

// Uneven describes what is wrong with the distribution, or returns "". With any
// policy, no instance may be in a zone that the group does not have. With
// BALANCED, two zones may differ by at most one instance, so that no move makes
// them more even.
func (s *Spread) Uneven() note.Note {
	for _, z := range slices.Sorted(maps.Keys(s.Crowd)) {
		if s.Crowd[z] > 0 && !s.Group.HasZone(z) {
			return note.ZoneForeign(z, s.Crowd[z])
		}
	}
	if s.Group.ZonePolicy == autoscaling.ZonePriority {
		return ""
	}
	for _, from := range s.Group.Zones {
		for _, to := range s.Group.Zones {
			if s.better(from.Name, to.Name, s.lightest[from.Name]) {
				return note.ZonesHold(from.Name, s.Crowd[from.Name], to.Name, s.Crowd[to.Name])
			}
		}
	}
	return ""
}

// better reports whether moving an instance of the weight makes two zones more
// even. Each such move lowers the sum of the squared crowds, so the moves come to
// an end.
func (s *Spread) better(from, to string, weight int32) bool {
	return weight > 0 && s.Crowd[from]-s.Crowd[to] > weight
}

// Move is an instance whose replacement is to be launched in another zone.
type Move struct {
	*autoscaling.Instance
	To  string
	Why note.Note
}

// Moves returns the next moves towards an even distribution: at most most moves
// and at most room capacity. Instances first leave zones that the group does not
// have, then the fullest zone for the emptiest open one. The termination policies
// choose among the movable instances; held ones are never moved.
func (s *Spread) Moves(r VictimRules, movable []*autoscaling.Instance, open []string, most int, room int32) []Move {
	if len(open) == 0 {
		return nil
	}
	m := moving{spread: s, open: open, byZone: map[string][]victim{}, room: room}
	for _, i := range movable {
		if i.State == autoscaling.InService && r.mayChoose(i) {
			m.byZone[i.Zone] = append(m.byZone[i.Zone], r.victim(i))
		}
	}
	for z := range m.byZone {
		slices.SortFunc(m.byZone[z], compareVictims)
	}
	var moves []Move
	for len(moves) < most {
		next, ok := m.next()
		if !ok {
			break
		}
		moves = append(moves, next)
	}
	return moves
}

// moving collects moves. It updates the crowd of the spread with each one.
type moving struct {
	spread *Spread
	open   []string
	byZone map[string][]victim
	room   int32
}

func (m *moving) next() (Move, bool) {
	for _, from := range m.sources() {
		others := slices.DeleteFunc(slices.Clone(m.open), func(z string) bool { return z == from })
		to := m.spread.Hosts.PickZone(m.spread.Group.ZonePolicy, others, m.spread.Crowd)
		if to == "" {
			continue
		}
		foreign := !m.spread.Group.HasZone(from)
		for n, v := range m.byZone[from] {
			w := v.Capacity()
			if w > m.room || !foreign && !m.spread.better(from, to, w) {
				continue
			}
			why := note.ZonesHold(from, m.spread.Crowd[from], to, m.spread.Crowd[to])
			if foreign {
				why = note.ZoneLeft(from)
			}
			m.byZone[from] = slices.Delete(m.byZone[from], n, n+1)
			m.room -= w
			m.spread.Crowd[from] -= w
			m.spread.Crowd[to] += w
			return Move{Instance: v.Instance, To: to, Why: note.MovesToZone(to, why)}, true
		}
	}
	return Move{}, false
}

// sources returns the zones to move instances from: zones that the group does not
// have and, with BALANCED, then the others, the fullest first.
func (m *moving) sources() []string {
	g := m.spread.Group
	zones := slices.Sorted(maps.Keys(m.byZone))
	if g.ZonePolicy == autoscaling.ZonePriority {
		zones = slices.DeleteFunc(zones, g.HasZone)
	}
	slices.SortStableFunc(zones, func(a, b string) int {
		if fa, fb := g.HasZone(a), g.HasZone(b); fa != fb {
			if fb {
				return -1
			}
			return 1
		}
		return cmp.Compare(m.spread.Crowd[b], m.spread.Crowd[a])
	})
	return zones
}
