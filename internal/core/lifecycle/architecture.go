package lifecycle

import (
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess/admission"
	"github.com/asctl/as/internal/fsm"
)

// maxMismatches bounds a group's mismatches. On further hosts, its launches fail and back off like any others.
const maxMismatches = 200

// RecordMismatch keeps the instance's version away from its host, whose architecture the image is not built for.
func RecordMismatch(tx *fsm.Tx, group autoscaling.UID, id autoscaling.InstanceID, host string) {
	i := LiveInstance(tx, group, id)
	if i == nil || i.Origin == autoscaling.OriginAttached {
		return
	}
	h := tx.Host(i.Provider, host)
	v := tx.ConfigurationVersion(i.Configuration, i.Version)
	if h == nil || h.Architecture == "" || v == nil {
		return
	}
	if runsBeside(tx.Reader, i, host) { // the host emulates the image, and this command is at fault
		return
	}
	site := h.Site()
	if machine := tx.Instance(h.Bought.Group, autoscaling.InstanceID(h.ID)); machine != nil {
		site.Type = machine.InstanceType
	}
	tx.ChangeGroup(group, func(g *autoscaling.Group) bool {
		if g.CannotRunOn(v, h) || len(g.Mismatches) >= maxMismatches {
			return false
		}
		g.Mismatches = append(slices.Clip(g.Mismatches), autoscaling.Mismatch{Content: v.Digest, Site: site})
		return true
	})
}

// runsBeside reports whether another instance of the same version is healthy on the host.
func runsBeside(r fsm.Reader, i *autoscaling.Instance, host string) bool {
	for other := range r.InstancesOnHost(i.Provider, host) {
		isSame := other.Configuration == i.Configuration && other.Version == i.Version
		if isSame && other.ID != i.ID && other.Health == autoscaling.HealthHealthy {
			return true
		}
	}
	return false
}

// isMismatched reports whether the instance is on a host that cannot run its image.
func isMismatched(r fsm.Reader, i *autoscaling.Instance) bool {
	g := r.Group(i.Group)
	if g == nil || len(g.Mismatches) == 0 {
		return false
	}
	h := r.Host(i.Provider, i.Host)
	v := r.ConfigurationVersion(i.Configuration, i.Version)
	return h != nil && v != nil && g.CannotRunOn(v, h)
}

// mayRunElsewhere reports whether the instance is mismatched, and another host is likely to run its image. Its failure
// then causes neither a backoff nor a rollback. It cannot repeat, since each one excludes a host.
func mayRunElsewhere(r fsm.Reader, i *autoscaling.Instance) bool {
	if !isMismatched(r, i) {
		return false
	}
	v := r.ConfigurationVersion(i.Configuration, i.Version)
	return servesElsewhere(r, i) || admission.HasOtherArchitecture(r, r.Group(i.Group), v, r.Host(i.Provider, i.Host).Architecture)
}
