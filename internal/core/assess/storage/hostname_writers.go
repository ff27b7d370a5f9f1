package storage

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/fsm"
)

// A rename deletes one group, and creates another. So a new writer of a volume succeeds the one that has left it last,
// and takes over its host name. If another group may be the successor or the predecessor, a person chooses.

// oneEdit is the time within which the order of deletions and creations tells nothing.
const oneEdit = time.Minute

// sharedAs returns the volume by which the group shares the record's files, or "". A kept volume is shared with the one
// around it.
func sharedAs(g *autoscaling.Group, home *autoscaling.VolumeHome) string {
	for _, volume := range []string{home.Name, home.Below} {
		if g.Shares(volume) {
			return volume
		}
	}
	return ""
}

// fellowWriters returns the other exclusive groups that write the volume beside this one.
func fellowWriters(r fsm.Reader, g *autoscaling.Group, home *autoscaling.VolumeHome) (fellows []*autoscaling.Group) {
	volume := sharedAs(g, home)
	if volume == "" {
		return nil
	}
	for other := range r.Groups(g.Namespace) {
		if other.UID != g.UID && other.Exclusive && mayWrite(r, other, volume) {
			fellows = append(fellows, other)
		}
	}
	return fellows
}

// hostnameIn returns the group's name among those of a volume's record or backup, or else that of its predecessor.
func hostnameIn(r fsm.Reader, g *autoscaling.Group, home *autoscaling.VolumeHome, written autoscaling.WriterHostnames) string {
	name, _ := succession{r, home, written}.choose(g)
	return name
}

// succession matches the writers of a volume with the names in its record, or in a backup.
type succession struct {
	r       fsm.Reader
	home    *autoscaling.VolumeHome
	written autoscaling.WriterHostnames
}

// claim returns the written name that is known to be the group's, or "". A backup may be from before a rename, so the
// record tells who has its names now.
func (s succession) claim(g *autoscaling.Group) string {
	if own := s.written.Of(g.ID); own != "" || s.written == "" {
		return own
	}
	for _, name := range []string{configuredHostname(s.r, g), s.home.Hostnames.Of(g.ID)} {
		if slices.Contains(s.written.Names(), name) {
			return name
		}
	}
	return ""
}

func configuredHostname(r fsm.Reader, g *autoscaling.Group) string {
	if v, _ := assess.NamedVersion(r, g); v != nil && g.State != autoscaling.GroupDeleted {
		return v.Hostname()
	}
	return ""
}

// choose returns the group's name, or else whether one of those that nobody claims may be its own. A new sharer goes
// only by what this cluster has seen: a group that is merely absent may be the next one of the same apply.
func (s succession) choose(g *autoscaling.Group) (name string, isInDoubt bool) {
	if own := s.claim(g); own != "" || s.written == "" || s.defersToOuter(g) {
		return own, false
	}
	free := s.written.Names()
	hasRival := false
	for _, other := range fellowWriters(s.r, g, s.home) {
		taken := s.claim(other)
		free = slices.DeleteFunc(free, func(name string) bool { return name == taken })
		needsName := taken == "" && configuredHostname(s.r, other) == "" && !other.IsTask()
		hasRival = hasRival || needsName
	}
	if len(free) == 0 || hasRival {
		return "", len(free) > 0
	}
	isNewSharer := sharedAs(g, s.home) != "" && LastServed(s.r, g) == nil
	isOnlyMatch := len(free) == 1 && !isNewSharer
	isSuccessor := s.home.Hostnames.Of(g.ID) == "" && s.follows(g, free)
	if isOnlyMatch || isSuccessor {
		return free[0], false
	}
	return "", true
}

// defersToOuter reports whether a kept volume lies in one with several writers. It may know only some of them.
func (s succession) defersToOuter(g *autoscaling.Group) bool {
	outer := s.r.VolumeHome(s.home.Provider, s.home.Below)
	return outer != nil && len(outer.Hostnames.Names()) > 1 && mayWrite(s.r, g, outer.Name)
}

// follows reports whether the group has come in the place of the one that had the first free name, and of no other.
func (s succession) follows(g *autoscaling.Group, free []string) bool {
	for other := range s.r.Groups(g.Namespace) {
		if hasLetGo := s.written.Of(other.ID) == free[0]; hasLetGo {
			return len(free) == 1 || sharedAs(g, s.home) == ""
		}
	}
	deleted := slices.SortedFunc(s.r.DeletedGroups(g.Namespace, ""), func(a, b *autoscaling.Group) int {
		return cmp.Compare(b.DeleteTime, a.DeleteTime)
	})
	n := slices.IndexFunc(deleted, func(other *autoscaling.Group) bool { return s.claim(other) == free[0] })
	if n < 0 {
		return false
	}
	last := deleted[n]
	if len(free) == 1 || sharedAs(last, s.home) == "" {
		return true
	}
	editStart := last.DeleteTime.Add(-oneEdit)
	return g.CreateTime > editStart && !slices.ContainsFunc(deleted, func(other *autoscaling.Group) bool {
		hasLeftSince := other.Exclusive && sharedAs(other, s.home) != "" && other.DeleteTime > last.DeleteTime
		hasLeftWithIt := other.DeleteTime > editStart && slices.Contains(free[1:], s.claim(other))
		return hasLeftSince || hasLeftWithIt
	})
}

// doubt returns why a person has to choose the group's host name, or "".
func (s succession) doubt(g *autoscaling.Group) note.Note {
	if _, isInDoubt := s.choose(g); !isInDoubt {
		return ""
	}
	return note.Text(fmt.Sprintf("volume %s was written as GROUP/HOSTNAME %s, and %s may be one of these groups: "+
		"set its `hostname` to the one that it had, or to a new one, and run `asctl apply`", s.home.Name, s.written, g.ID))
}

// HostnameDoubt returns why a person has to choose the host name of the version's machines, or "".
func HostnameDoubt(r fsm.Reader, g *autoscaling.Group, v *autoscaling.ConfigurationVersion) (why note.Note) {
	for _, home := range HomesWithoutHostname(r, g, v) {
		if v.Hostname() == "" {
			why = cmp.Or(why, succession{r, home, home.Hostnames}.doubt(g))
		}
	}
	return why
}

// WithHostname returns the record in which the group has the name. Its predecessors go, or a later group with one of
// their ids would get an outdated name. The present writers come first, and then the others as they have left.
func WithHostname(r fsm.Reader, g *autoscaling.Group, was *autoscaling.VolumeHome, name string) *autoscaling.VolumeHome {
	home := *was
	home.Hostnames = withoutHostname(was.Hostnames, name).With(g.ID, name)
	for _, other := range fellowWriters(r, g, was) {
		home.Hostnames = home.Hostnames.With(other.ID, was.Hostnames.Of(other.ID))
	}
	return &home
}

func withoutHostname(written autoscaling.WriterHostnames, name string) autoscaling.WriterHostnames {
	words := slices.DeleteFunc(written.Words(), func(word string) bool { return strings.HasSuffix(word, "/"+name) })
	return autoscaling.WriterHostnames(strings.Join(words, " "))
}
