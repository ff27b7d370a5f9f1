// Package ownership knows which groups use the things that have one name in the whole cluster: the routes of pools,
// access lists and volumes. It judges what a change adds to a group's use of them, and never what is stored already.
// For volumes, it also records the caller's rights, by which launches are judged. It is pure.
package ownership

import (
	"bytes"
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
)

// Policy is what the providers' settings say about shared things. The zero value has no restrictions and no volumes.
type Policy struct {
	// Pools and Lists have the namespaces that may use each. One without any is open to all.
	Pools, Lists map[Name][]string
	// Volumes reads a provider_config, for each compute provider whose volumes have shared names.
	Volumes map[string]func(providerConfig []byte) (writableByName map[string]bool)
	// AccessControl is set if callers can have different rights.
	AccessControl bool
	// OnNodes has the compute providers that run commands on the nodes' hosts, and Locked those of them with
	// lock-commands.
	OnNodes, Locked map[string]bool
	// Clouds has the compute providers that rent machines, with the namespaces that each serves.
	Clouds map[string][]string
	// Sources has the only namespace that may read each metric source. One without it is open to all.
	Sources map[string]string
}

// Name names a pool, an access list or a volume.
type Name struct{ Provider, ID string }

func (n Name) String() string { return n.ID + " of " + n.Provider }

// Admits reports whether the setting namespaces of a pool or list lets the namespace in.
func Admits(namespaces []string, namespace string) bool {
	return len(namespaces) == 0 || slices.Contains(namespaces, namespace)
}

// CheckGroup refuses a group that takes more than it did. was is nil for a new group.
func (p Policy) CheckGroup(tx *fsm.Tx, g, was *autoscaling.Group) error {
	if was == nil {
		was = &autoscaling.Group{}
	}
	if err := p.checkRoutes(tx, g, was); err != nil {
		return err
	}
	if err := cmp.Or(p.checkLists(tx, g, was), p.checkClouds(tx, g, was)); err != nil {
		return err
	}
	sameShares := slices.Equal(g.SharedVolumes, was.SharedVolumes)
	if g.Configuration == was.Configuration && slices.Equal(g.Zones, was.Zones) && sameShares {
		return nil
	}
	return p.GuardVolumes(tx, was)(g)
}

// GuardConfiguration is called before c and its latest version v are put, and its result afterwards. That judges the
// change by its effect on the groups that name the configuration.
func (p Policy) GuardConfiguration(tx *fsm.Tx, c, was *autoscaling.Configuration,
	v *autoscaling.ConfigurationVersion) func() error {
	latest := tx.ConfigurationVersion(c.UID, was.Latest)
	a, b := &v.Template, &latest.Template
	sameMounts := c.Default == was.Default && a.Provider == b.Provider &&
		bytes.Equal(a.ProviderConfig, b.ProviderConfig) && maps.Equal(a.HostSelector, b.HostSelector)
	var groups []*autoscaling.Group
	if !sameMounts {
		groups = slices.Collect(tx.GroupsUsing(c.UID))
	}
	checkVolumes := p.GuardVolumes(tx, groups...)
	return func() error {
		return cmp.Or(
			p.CheckCommand(tx, v, latest),
			p.CheckCommand(tx, tx.ConfigurationVersion(c.UID, c.Default), tx.ConfigurationVersion(c.UID, was.Default)),
			checkStored(tx, groups, checkVolumes),
			p.checkCloudVersions(tx, c, was),
		)
	}
}

// checkStored calls the result of GuardVolumes for groups of the state, and puts those that it changes.
func checkStored(tx *fsm.Tx, groups []*autoscaling.Group, check func(...*autoscaling.Group) error) error {
	copies := make([]*autoscaling.Group, len(groups))
	for n, g := range groups {
		copies[n] = new(*tx.Group(g.UID))
	}
	if err := check(copies...); err != nil {
		return err
	}
	for _, g := range copies {
		if g.VolumeRights != tx.Group(g.UID).VolumeRights {
			tx.PutGroup(g)
		}
	}
	return nil
}

// editsAll reports whether no group is foreign to the caller.
func editsAll(tx *fsm.Tx) bool { return tx.Rights == nil || tx.Rights.EditsAll() }

// denied never names the other group, which the caller may have no right to see.
func denied(tx *fsm.Tx, format string, args ...any) error {
	err := autoscaling.Errorf(autoscaling.PermissionDenied, "%s may not %s", tx.Principal, fmt.Sprintf(format, args...))
	err.Metadata = map[string]string{"permission": "EDIT"}
	return err
}

func notAdmitted(field, kind string, name Name, namespace string) error {
	return autoscaling.FieldErrorf(field, "%s %s is not for namespace %s: see its setting namespaces on the nodes",
		kind, name, namespace)
}
