package ownership

import (
	"cmp"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/fsm"
)

// IsCloud reports whether the compute provider rents machines.
func (p Policy) IsCloud(provider string) bool {
	_, is := p.Clouds[provider]
	return is
}

// CheckCloud refuses a version, which may be nil, whose provider is a cloud that does not serve the caller in the
// namespace. action completes "may not".
func (p Policy) CheckCloud(tx *fsm.Tx, namespace string, v *autoscaling.ConfigurationVersion, action string) error {
	if v == nil || !p.IsCloud(v.Template.Provider) {
		return nil
	}
	if tx.Rights == nil || tx.Rights.AdministersAll() || slices.Contains(p.Clouds[v.Template.Provider], namespace) {
		return nil
	}
	err := autoscaling.Errorf(autoscaling.PermissionDenied,
		"%s may not %s: provider %s rents machines, which needs admin@*, or %q in its setting namespaces",
		tx.Principal, action, v.Template.Provider, namespace)
	err.Metadata = map[string]string{"permission": "ADMINISTER"}
	return err
}

// CheckSpending is CheckCloud for each version that the group may launch without a further check.
func (p Policy) CheckSpending(tx *fsm.Tx, g *autoscaling.Group, action string) error {
	var source *autoscaling.ConfigurationVersion
	if f := g.Refresh; f.Governs() {
		source = tx.ConfigurationVersion(f.Source.Configuration, f.Source.Version)
	}
	named, _ := assess.NamedVersion(tx.Reader, g)
	return cmp.Or(
		p.CheckCloud(tx, g.Namespace, named, action), p.CheckCloud(tx, g.Namespace, source, action),
		p.CheckCloud(tx, g.Namespace, assess.ConfigurationOf(tx.Reader, g), action),
	)
}

// checkClouds keeps a group within what an administrator has chosen. It judges growth by was, since a group that names
// another version may still return to the present one.
func (p Policy) checkClouds(tx *fsm.Tx, g, was *autoscaling.Group) error {
	if g.Configuration != was.Configuration {
		named, _ := assess.NamedVersion(tx.Reader, g)
		if err := p.CheckCloud(tx, g.Namespace, named, "use configuration "+g.Configuration.ID); err != nil {
			return err
		}
	}
	switch {
	case g.Settings().Max > was.Settings().Max:
		return p.CheckSpending(tx, was, "raise max_size")
	case !slices.Equal(g.Zones, was.Zones):
		return p.CheckSpending(tx, was, "change zones")
	case g.Maintenance != was.Maintenance:
		return p.CheckSpending(tx, was, "change maintenance")
	}
	return nil
}

// CheckOverride refuses an override above max_size unless the caller could raise max_size.
func (p Policy) CheckOverride(tx *fsm.Tx, g *autoscaling.Group) error {
	limit := g.Settings().Max
	if g.Max <= limit {
		return nil
	}
	if tx.Rights != nil && !tx.Rights.Edits(g) {
		return denied(tx, "exceed max_size %d of group %s: that needs the role editor", limit, g.ID)
	}
	return p.CheckSpending(tx, g, "exceed max_size")
}

// checkCloudVersions judges the new latest and default versions of a configuration, once they are put.
func (p Policy) checkCloudVersions(tx *fsm.Tx, c, was *autoscaling.Configuration) (err error) {
	if c.Latest != was.Latest {
		err = p.CheckCloud(tx, c.Namespace, tx.ConfigurationVersion(c.UID, c.Latest), "change configuration "+c.ID)
	}
	if err == nil && c.Default != was.Default {
		err = p.CheckCloud(tx, c.Namespace, tx.ConfigurationVersion(c.UID, c.Default), "change default_version")
	}
	return err
}
