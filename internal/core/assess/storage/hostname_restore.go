package storage

import (
	"cmp"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/fsm"
)

// RestoredHostname returns the host name that the backups give the group, or "". A volume that others have written
// renames no group with a volume of its own, whose data would be lost to it. doubt is set if the group would run on
// under its present name, though one in the backups may be its own.
func RestoredHostname(r fsm.Reader, g *autoscaling.Group, sources []autoscaling.VolumeSource) (name string, doubt note.Note) {
	v := assess.ConfigurationOf(r, g)
	if !g.Exclusive || v == nil {
		return "", ""
	}
	hasOwn := slices.ContainsFunc(HostnameHomes(r, g, v), func(home *autoscaling.VolumeHome) bool {
		return sharedAs(g, home) == "" && home.Hostnames != ""
	})
	keepsData := slices.ContainsFunc(HostnameHomes(r, g, v), func(home *autoscaling.VolumeHome) bool {
		return !slices.ContainsFunc(sources, func(source autoscaling.VolumeSource) bool { return source.Volume == home.Name })
	})
	var ofOwn, ofShared string
	for _, source := range sources {
		home := cmp.Or(r.VolumeHome(v.Template.Provider, source.Volume), &autoscaling.VolumeHome{Name: source.Volume})
		isWriter := source.Writer == g.UID
		isSoleWriter := isWriter && len(source.Hostnames.Names()) == 1
		writes := isWriter || mayWrite(r, g, source.Volume)
		hasName := LastServed(r, g) != nil || home.Hostnames.Of(g.ID) != ""
		switch {
		case hasSeveralWriters(sources, home.Below) && mayWrite(r, g, home.Below):
			continue
		case isWriter && sharedAs(g, home) == "":
			ofOwn = cmp.Or(ofOwn, hostnameIn(r, g, home, source.Hostnames))
		case isSoleWriter && !hasOwn, writes && !keepsData && hasName:
			ofShared = cmp.Or(ofShared, hostnameIn(r, g, home, source.Hostnames))
		case isSoleWriter, writes && !hasOwn:
			ofShared = cmp.Or(ofShared, source.Hostnames.Of(g.ID))
			continue
		default:
			continue
		}
		if hasName {
			doubt = cmp.Or(doubt, succession{r, home, source.Hostnames}.doubt(g))
		}
	}
	return cmp.Or(ofOwn, ofShared), doubt
}

func hasSeveralWriters(sources []autoscaling.VolumeSource, volume string) bool {
	return slices.ContainsFunc(sources, func(source autoscaling.VolumeSource) bool {
		return source.Volume == volume && len(source.Hostnames.Names()) > 1
	})
}

// HostnameDoubtOfRestore returns why a person should choose the group's host name for the restore, or "". A group
// that has none yet waits at its launch instead.
func HostnameDoubtOfRestore(r fsm.Reader, g *autoscaling.Group, sources []autoscaling.VolumeSource) note.Note {
	name, doubt := RestoredHostname(r, g, sources)
	if name != "" || configuredHostname(r, g) != "" {
		return ""
	}
	return doubt
}

// HostnameAfterRestore returns what Hostname will once the backups are restored.
func HostnameAfterRestore(r fsm.Reader, g *autoscaling.Group, sources []autoscaling.VolumeSource) string {
	name, _ := RestoredHostname(r, g, sources)
	return cmp.Or(avoidServiceNames(r, g, name), Hostname(r, g, assess.ConfigurationOf(r, g)))
}
