package control

import (
	"slices"
	"strings"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/fsm"
)

// checkServiceNames checks the names that the group adds to those of old, and that its provider has service names.
// The version may be nil.
func (o Operations) checkServiceNames(
	tx *fsm.Tx, g *autoscaling.Group, old *autoscaling.GroupSpec, v *autoscaling.ConfigurationVersion,
) error {
	added := slices.DeleteFunc(slices.Clone(g.ServiceNames), old.HasServiceName)
	if len(added) == 0 && g.Configuration == old.Configuration {
		return nil
	}
	for _, name := range added {
		if tx.LimitedToGroups && !isNameOfGroup(name, g) {
			err := autoscaling.Errorf(autoscaling.PermissionDenied, "%s may not add the service name %s, which all "+
				"containers of the namespace would resolve: a grant for some groups covers only a group's own id, %s",
				tx.Principal, name, g.ID)
			err.Metadata = map[string]string{"permission": "EDIT"}
			return err
		}
	}
	if err := checkNamesAreFree(tx.Reader, g, added); err != nil {
		return err
	}
	return o.checkKeepsNames(g, v)
}

// isNameOfGroup reports whether the name is the group's id, in which - may stand for _.
func isNameOfGroup(name string, g *autoscaling.Group) bool {
	return strings.EqualFold(strings.ReplaceAll(name, "_", "-"), g.ID)
}

// checkNamesAreFree returns an error if another group of the namespace has one of the names, or if it has too many.
func checkNamesAreFree(r fsm.Reader, g *autoscaling.Group, added []string) error {
	if len(added) == 0 {
		return nil
	}
	total := len(g.ServiceNames)
	for other := range r.NamedGroups(g.Namespace) {
		if other.UID == g.UID {
			continue
		}
		total += len(other.ServiceNames)
		if at := slices.IndexFunc(added, other.HasServiceName); at >= 0 {
			return autoscaling.FieldErrorf("service_names", "%s is a name of group %s; remove it there first, "+
				"or wait until that group is deleted", added[at], other.ID)
		}
	}
	if total > autoscaling.MaxNamespaceNames {
		return autoscaling.Errorf(autoscaling.LimitExceeded, "limit reached: namespace %s would have %d service names, "+
			"and may have at most %d; remove some, or use another namespace", g.Namespace, total, autoscaling.MaxNamespaceNames)
	}
	return nil
}

// checkKeepsNames refuses a group with names a version, which may be nil, of a provider that has none.
func (o Operations) checkKeepsNames(g *autoscaling.Group, v *autoscaling.ConfigurationVersion) error {
	if len(g.ServiceNames) == 0 || v == nil || o.Platform.KeepsNames(v.Template.Provider) {
		return nil
	}
	return autoscaling.FieldErrorf("service_names", "of group %s need a provider of type docker, which %s is not; "+
		"reach its instances through a pool instead", g.ID, v.Template.Provider)
}

// checkNamedVersions checks the versions of the groups with names, once a configuration's change is put.
func (o Operations) checkNamedVersions(r fsm.Reader, c *autoscaling.Configuration) error {
	for g := range r.NamedGroups(c.Namespace) {
		if g.Configuration.ID != c.ID {
			continue
		}
		v, _ := assess.NamedVersion(r, g)
		if err := o.checkKeepsNames(g, v); err != nil {
			return err
		}
	}
	return nil
}
