package data

import (
	"slices"

	"github.com/asctl/as/cmd/asctl/compose/translate"
)

// Decision is what an apply does about the data of one service.
type Decision struct {
	Exclusive bool
	// UntilReady reports that the service gives up its data. It is exclusive only as long as its deploy may roll back.
	UntilReady bool
	// HasData reports that the next version is known to write a volume.
	HasData         bool
	Notes, Warnings []string
	// Refusals have their remedies. With one, nothing may be applied.
	Refusals []string
	// EmptyStarts are refusals that the user may overrule. Each says how to keep the data.
	EmptyStarts []string
}

// change is a service as the files have it, beside what the cluster has.
type change struct {
	Facts
	project *translate.Project
	service *translate.Service
}

// Decide applies the package's rule to a service of the project.
func Decide(project *translate.Project, s *translate.Service, f Facts) Decision {
	c := change{f, project, s}
	d := Decision{HasData: len(Written(s.Configuration))+len(c.declared()) > 0}
	switch {
	case s.Overlap == translate.NoOverlap:
		d.Exclusive = true
	case s.Overlap == translate.AnyOverlap:
	case s.Overlap == translate.NoContainer:
		d.Exclusive = c.stopsWithData()
	case runsSeveral(s.Group):
		d.Refusals = c.obstaclesToScaling()
	case len(c.declared()) > 0 || c.mayReturnToVolume():
		d.Exclusive = true
	case len(c.held()) > 0 || c.mayInherit():
		d.Exclusive = true
		d.UntilReady = c.Image != nil
	case c.Image == nil:
		d.Exclusive = c.Group.GetMaxSize() == 0 || c.Group.Exclusive
	}
	if len(d.Refusals) > 0 {
		return d
	}
	d.Warnings = c.losses(d.Exclusive)
	d.EmptyStarts = c.emptyStarts()
	for _, target := range c.newlyDeclared(d.Exclusive) {
		if d.Exclusive {
			d.Notes = append(d.Notes, staysWithHost(target))
		} else if s.Overlap == translate.OverlapWithoutData {
			d.Warnings = append(d.Warnings, goesWithContainer(target, ""))
		}
	}
	return d
}

// isOpen reports whether the service names neither the volume nor anything for its path.
func (c change) isOpen(m Mount) bool {
	return LeavesOpen(c.service.Configuration, m.Path) && !names(c.service.Configuration, m.Volume)
}

// held returns the volumes that the service has now, and keeps only as an exclusive group.
func (c change) held() []volume {
	return slices.DeleteFunc(c.unnamed(), func(v volume) bool { return v.left || !c.isOpen(v.Mount) })
}

// mayReturnToVolume reports whether an image until now had a VOLUME, whose data a return to that image needs.
func (c change) mayReturnToVolume() bool {
	return slices.ContainsFunc(c.unnamed(), func(v volume) bool {
		isOfImage := v.kept || v.ephemeral
		isAtHand := !v.left || c.Group.GetExclusive()
		return isOfImage && isAtHand && c.isOpen(v.Mount)
	})
}

func (c change) dropped() []Mount { return Dropped(c.Configuration, c.service.Configuration) }

// mayInherit reports whether the files drop a named volume that the service keeps if its image declares the path.
func (c change) mayInherit() bool {
	isFree := func(m Mount) bool { return c.isOpen(m) && !slices.Contains(c.project.Volumes, m.Volume) }
	return slices.ContainsFunc(c.dropped(), isFree)
}

// declared returns the paths that the next image declares as VOLUME, and about which the files say nothing.
func (c change) declared() []string {
	isCovered := func(target string) bool { return !LeavesOpen(c.service.Configuration, target) }
	return slices.DeleteFunc(Declared(c.service.Configuration, c.Image), isCovered)
}

// isUndeclared reports whether the next version is known to have no VOLUME at the path.
func (c change) isUndeclared(target string) bool {
	return c.Image != nil && !slices.Contains(Declared(c.service.Configuration, c.Image), target)
}

// newlyDeclared returns those of them that the service does not have yet, or only now begins to keep.
func (c change) newlyDeclared(exclusive bool) []string {
	if exclusive && !c.Group.GetExclusive() {
		return c.declared()
	}
	return slices.DeleteFunc(c.declared(), func(target string) bool {
		isThere := func(v volume) bool { return v.Path == target }
		return LeavesOpen(c.Configuration, target) && slices.ContainsFunc(c.held(), isThere)
	})
}

// stopsWithData reports whether a single container stops, and leaves a volume that the files do not name.
func (c change) stopsWithData() bool {
	wasSingle := c.Group.GetMaxSize() == 1 && !runsSeveral(c.Group)
	return wasSingle && len(c.held()) > 0 && !runsSeveral(c.service.Group)
}

// isCarried reports whether each container of the service gets the volume, with the named one in which it lies.
func (c change) isCarried(v volume) bool { return names(c.service.Configuration, v.below) }

// obstaclesToScaling returns why the service cannot begin to run several containers.
func (c change) obstaclesToScaling() (refusals []string) {
	if runsSeveral(c.Group) {
		return nil
	}
	for _, v := range c.held() {
		// A named volume of a group that is gone may have been dropped long ago.
		isCurrent := v.kept || v.ephemeral || c.Group.GetExclusive()
		if isCurrent && !c.isCarried(v) {
			refusals = append(refusals, cannotScale(v.Mount))
		}
	}
	for _, m := range c.dropped() {
		if slices.Contains(c.service.AnonymousPaths, m.Path) {
			refusals = append(refusals, cannotScale(m))
		}
	}
	return refusals
}

// losses names each volume that the service has now, and that its next container may lack.
func (c change) losses(exclusive bool) (warnings []string) {
	next := c.service.Configuration
	for _, m := range c.dropped() {
		isNamedElsewhere := slices.Contains(c.project.Volumes, m.Volume)
		if exclusive && c.Group.GetExclusive() && !isNamedElsewhere && slices.Contains(c.declared(), m.Path) {
			warnings = append(warnings, keepsUnnamed(m))
			continue
		}
		warnings = append(warnings, noLongerMounts(m, next))
	}
	// A host that has been silent since before state level 5 has no records.
	beginsToScale := c.Group.GetExclusive() && runsSeveral(c.service.Group)
	if beginsToScale && len(c.SilentHosts) > 0 && len(c.unnamed()) == 0 {
		warnings = append(warnings, notChecked(c.SilentHosts))
	}
	for _, v := range c.unnamed() {
		isAccepted := c.service.Overlap == translate.AnyOverlap && !c.Group.GetExclusive()
		staysAlone := exclusive && !runsSeveral(c.Group)
		switch {
		case v.left, volumeAt(next, v.Path) == v.Volume:
		case !LeavesOpen(c.Configuration, v.Path): // an earlier apply has said so
		case v.kept && exclusive && volumeAt(next, v.Path) != "":
			warnings = append(warnings, hidesKept(v, next))
		case !LeavesOpen(next, v.Path):
			warnings = append(warnings, noLongerMounts(v.Mount, next))
		case v.ephemeral && !staysAlone && !isAccepted:
			warnings = append(warnings, goesWithContainer(v.Path, ", such as "+v.Volume))
		case v.ephemeral && !exclusive, c.isCarried(v), c.service.Overlap == translate.NoContainer:
		case c.isUndeclared(v.Path), !exclusive:
			warnings = append(warnings, runsWithout(v))
		}
	}
	return warnings
}
