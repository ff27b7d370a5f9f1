package data

import (
	"slices"

	"github.com/asctl/as/cmd/asctl/compose/translate"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// Outcome compares a service before an apply with the same one when it is ready. It returns a note for each volume
// that has begun to keep it on a host, and a warning for each that it no longer has.
func Outcome(p *translate.Project, s *translate.Service, before, after Facts) (notes []string, warnings []Warning) {
	had := change{before, p, s}.held()
	has := change{after, p, s}.held()
	isExclusive := Decide(p, s, after).Exclusive
	for _, v := range has {
		isOld := before.Group.GetExclusive() && v.isIn(had)
		if isExclusive && !isOld {
			notes = append(notes, staysWithHost(v))
		}
	}
	for _, v := range had {
		if !v.ephemeral && !v.isIn(has) {
			warnings = append(warnings, runsWithout(v))
		}
	}
	return notes, warnings
}

func (v volume) isIn(volumes []volume) bool {
	return slices.ContainsFunc(volumes, func(other volume) bool { return other.Mount == v.Mount })
}

// Unclaimed warns of the volumes that a new service may be meant to have, as after a rename. fresh has the full names
// of the new services' groups, and staying those of all other groups but the ones that the files have lost.
func Unclaimed(p *translate.Project, volumes []*pb.Volume, fresh, staying []string) (warnings []string) {
	if len(fresh) == 0 {
		return nil
	}
	for _, v := range volumes {
		isNamed := slices.Contains(p.Volumes, v.Id) || slices.Contains(p.Volumes, v.KeptBelow)
		isInherited := slices.ContainsFunc(fresh, func(group string) bool { return pathIn(group, v) != "" })
		hasGroup := slices.ContainsFunc(v.Groups, func(group string) bool { return slices.Contains(staying, group) })
		if !isNamed && !isInherited && !hasGroup && !isOutdated(v) {
			warnings = append(warnings, nobodyMounts(v))
		}
	}
	return warnings
}
