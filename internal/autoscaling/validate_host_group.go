package autoscaling

import (
	"slices"
	"strings"
)

// HostMaintenance is the maintenance of every host group: it launches first, one host at a time.
func HostMaintenance() Maintenance {
	return Maintenance{MinHealthyPercent: 100, MaxHealthyPercent: 101}
}

// checkHostGroup checks host_group, and refuses the settings that such a group cannot have.
func checkHostGroup(g *GroupSpec) error {
	const refused = "is not for a host group: %s"
	h := g.HostGroup
	switch {
	case h == nil:
		return nil
	case h.Provider == "":
		return FieldErrorf("host_group.provider", "is required")
	case min(h.Spare.CPUMillis, h.Spare.MemoryMiB) < 0:
		return FieldErrorf("host_group.spare", "must not be negative")
	case g.HasWarmPool():
		return FieldErrorf("warm_pool", refused, "keep capacity free with host_group.spare")
	case g.ScaleToZero != nil:
		return FieldErrorf("scale_to_zero", refused, "with min_size 0, it gives back every needless host")
	case len(g.Balancers) > 0:
		return FieldErrorf("balancers", refused, "requests go to the groups that run on its hosts")
	case g.Exclusive:
		return FieldErrorf("exclusive", refused, "it rents a new host before it drains the old one")
	case g.PreDeploy() != nil:
		return FieldErrorf("rollout.pre_deploy", refused, "its machines run no jobs")
	case g.DesiredMode == DesiredFollows:
		return FieldErrorf("desired_mode", "FOLLOWS "+refused, "its desired capacity follows the need for hosts")
	}
	for _, id := range h.Namespaces {
		if !ValidID(id) {
			return FieldErrorf("host_group.namespaces", "%q must be %s", id, IDSyntax)
		}
	}
	if err := ValidateHostSettings(&HostSettings{Labels: h.Labels, Reserved: h.Reserved}); err != nil {
		return Within("host_group", err)
	}
	return checkRange("host_group.scale_in_after", h.ScaleInAfter, 0, maxDuration)
}

// ValidateHostTemplate refuses what the machines of the host group cannot have.
func ValidateHostTemplate(g *Group, t *Template) error {
	const refused = "the configuration of host group %s cannot have %s"
	switch {
	case t.Provider == g.HostGroup.Provider:
		return Errorf(InvalidArgument, refused, g.ID, "the provider of host_group: name the one that creates the machines")
	case strings.Contains(t.UserData, "${AS_TOKEN}"):
		return Errorf(InvalidArgument, refused, g.ID, "${AS_TOKEN} in user_data: a host may not act on its instance")
	case t.HasWeights():
		return Errorf(InvalidArgument, refused, g.ID, "weights: its sizes count hosts")
	}
	return nil
}

// HasWeights reports whether an instance may count for more than one.
func (t *Template) HasWeights() bool {
	return slices.ContainsFunc(t.InstanceTypes, func(t InstanceType) bool { return t.Weight > 1 })
}
