package data

import (
	"slices"

	"github.com/asctl/as/cmd/asctl/compose/translate"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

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
