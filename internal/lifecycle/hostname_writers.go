package lifecycle

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/fsm"
)

// A rename deletes one group, and creates another. So a new writer of a volume succeeds the one that has left it last,
// and takes over its host name.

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

// fellowWriters returns the ids of the other exclusive groups that write the volume beside this one.
func fellowWriters(r fsm.Reader, g *autoscaling.Group, home *autoscaling.VolumeHome) (ids []string) {
	volume := sharedAs(g, home)
	if volume == "" {
		return nil
	}
	for other := range r.Groups(g.Namespace) {
		if other.UID != g.UID && other.Exclusive && mayWrite(r, other, volume) {
			ids = append(ids, other.ID)
		}
	}
	return ids
}

// hostnameIn returns the group's name among those of a volume's record or backup, or else that of its predecessor.
func hostnameIn(r fsm.Reader, g *autoscaling.Group, home *autoscaling.VolumeHome, written autoscaling.WriterHostnames) string {
	if own := written.Of(g.ID); own != "" || written == "" {
		return own
	}
	if names := possibleHostnames(r, g, home, written); len(names) == 1 {
		return names[0]
	}
	return ""
}

// possibleHostnames returns the names that a group without one may have had. A backup may be from before a rename, so
// the record tells who has its names now. A new sharer chooses only by a deletion that this cluster has seen: a group
// that is merely absent may be the next one of the same apply.
func possibleHostnames(r fsm.Reader, g *autoscaling.Group, home *autoscaling.VolumeHome, written autoscaling.WriterHostnames) []string {
	free := written.Names()
	if present := home.Hostnames.Of(g.ID); slices.Contains(free, present) {
		return []string{present}
	}
	for _, other := range fellowWriters(r, g, home) {
		taken := cmp.Or(written.Of(other), home.Hostnames.Of(other))
		free = slices.DeleteFunc(free, func(name string) bool { return name == taken })
	}
	if len(free) < 2 {
		return free
	}
	hadFirst := func(deleted *autoscaling.Group) bool {
		return written.Of(deleted.ID) == free[0] || home.Hostnames.Of(deleted.ID) == free[0]
	}
	isNewSharer := sharedAs(g, home) != "" && LastServed(r, g) == nil
	if isNewSharer && !slices.ContainsFunc(slices.Collect(r.DeletedGroups(g.Namespace, "")), hadFirst) {
		return free
	}
	return free[:1]
}

// HostnameDoubt returns why a person has to choose the host name of the version's machines, or "".
func HostnameDoubt(r fsm.Reader, g *autoscaling.Group, v *autoscaling.ConfigurationVersion) note.Note {
	for _, home := range HomesWithoutHostname(r, g, v) {
		if v.Hostname() == "" && len(possibleHostnames(r, g, home, home.Hostnames)) > 1 {
			return note.Text(fmt.Sprintf("volume %s was written as GROUP/HOSTNAME %s, and %s may be one of these groups: "+
				"set its `hostname` to the one that it had, or to a new one, and run `asctl apply`", home.Name, home.Hostnames, g.ID))
		}
	}
	return ""
}

// withHostname returns the record in which the group has the name. Its predecessors go, or a later group with one of
// their ids would get an outdated name. The present writers come first, and then the others as they have left.
func withHostname(r fsm.Reader, g *autoscaling.Group, was *autoscaling.VolumeHome, name string) *autoscaling.VolumeHome {
	home := *was
	home.Hostnames = withoutHostname(was.Hostnames, name).With(g.ID, name)
	for _, other := range fellowWriters(r, g, was) {
		home.Hostnames = home.Hostnames.With(other, was.Hostnames.Of(other))
	}
	return &home
}

func withoutHostname(written autoscaling.WriterHostnames, name string) autoscaling.WriterHostnames {
	words := slices.DeleteFunc(written.Words(), func(word string) bool { return strings.HasSuffix(word, "/"+name) })
	return autoscaling.WriterHostnames(strings.Join(words, " "))
}

// leaveHostname makes a group that is being deleted the predecessor of the next writer of its volumes.
func leaveHostname(tx *fsm.Tx, g *autoscaling.Group) {
	for _, was := range hostnameHomes(tx.Reader, g, ConfigurationOf(tx.Reader, g)) {
		if home := withHostname(tx.Reader, g, was, was.Hostnames.Of(g.ID)); *home != *was {
			tx.PutVolumeHome(home)
		}
	}
}
