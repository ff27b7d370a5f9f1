package assess

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/fsm"
)

// ResolveConfiguration returns the version of a configuration that the group
// launches from: the named one, unless a refresh decides. The error is DEPENDENCY_MISSING.
func ResolveConfiguration(r fsm.Reader, g *autoscaling.Group) (*autoscaling.ConfigurationVersion, *autoscaling.Error) {
	if !g.Refresh.Governs() {
		return NamedVersion(r, g)
	}
	ref := g.Refresh.LaunchVersion()
	if v := r.ConfigurationVersion(ref.Configuration, ref.Version); v != nil {
		return v, nil
	}
	return nil, MissingDependency("configuration.version", note.VersionMissing(ref.Name, ref.Version))
}

// RefOf returns the reference to a version; the zero value for nil.
func RefOf(r fsm.Reader, v *autoscaling.ConfigurationVersion) autoscaling.VersionRef {
	if v == nil {
		return autoscaling.VersionRef{}
	}
	return autoscaling.VersionRef{
		Configuration: v.Configuration, Name: r.Configuration(v.Configuration).ID, Version: v.Version, Digest: v.Digest,
	}
}

// NamedVersion returns the version that the group's configuration resolves to. The error is DEPENDENCY_MISSING.
func NamedVersion(r fsm.Reader, g *autoscaling.Group) (*autoscaling.ConfigurationVersion, *autoscaling.Error) {
	ref := g.Configuration
	if ref.ID == "" {
		return nil, MissingDependency("configuration", note.NoConfiguration(g.ID))
	}
	c := r.ConfigurationByID(g.Namespace, ref.ID)
	if c == nil {
		return nil, MissingDependency("configuration.name", note.ConfigurationMissing(ref.ID))
	}
	version := ref.Version
	switch {
	case ref.UseDefault:
		version = c.Default
	case version == 0:
		version = c.Latest
	}
	v := r.ConfigurationVersion(c.UID, version)
	if v == nil {
		return nil, MissingDependency("configuration.version", note.VersionMissing(ref.ID, version))
	}
	return v, nil
}

// ConfigurationOf returns what ResolveConfiguration finds; nil: nothing.
func ConfigurationOf(r fsm.Reader, g *autoscaling.Group) *autoscaling.ConfigurationVersion {
	v, _ := ResolveConfiguration(r, g)
	return v
}

// ProviderOf returns the compute provider of the group's configuration; "" while the
// group has none. A DELETING group whose configuration was deleted has that of its instances.
func ProviderOf(r fsm.Reader, g *autoscaling.Group) string {
	if v := ConfigurationOf(r, g); v != nil {
		return v.Template.Provider
	}
	if g.State == autoscaling.GroupDeleting {
		for i := range r.Instances(g.UID) {
			return i.Provider
		}
	}
	return ""
}

// MissingDependency returns a DEPENDENCY_MISSING error about a field of a request.
func MissingDependency(field string, n note.Note) *autoscaling.Error {
	err := autoscaling.Refusal(autoscaling.DependencyMissing, n)
	err.Field = field
	return err
}

// TypesOf returns the instance types that the version allows, at least one.
func TypesOf(v *autoscaling.ConfigurationVersion) []autoscaling.InstanceType {
	if len(v.Template.InstanceTypes) == 0 {
		return []autoscaling.InstanceType{{Weight: 1}}
	}
	return v.Template.InstanceTypes
}

// CapacityOf returns the capacity of an instance of the type.
func CapacityOf(t autoscaling.InstanceType) int32 { return max(t.Weight, 1) }

// Lightest returns the least capacity that an instance of the version has.
func Lightest(v *autoscaling.ConfigurationVersion) int32 {
	return LightestOf(TypesOf(v))
}

// LightestOf returns the least capacity of the types, of which there is at least one.
func LightestOf(types []autoscaling.InstanceType) int32 {
	least := CapacityOf(types[0])
	for _, t := range types[1:] {
		least = min(least, CapacityOf(t))
	}
	return least
}

// InstancesFor returns how many instances the capacity takes, if they are the lightest.
func InstancesFor(r fsm.Reader, g *autoscaling.Group, capacity int32) int32 {
	weight := int32(1)
	if v := ConfigurationOf(r, g); v != nil {
		weight = Lightest(v)
	}
	return (capacity + weight - 1) / weight
}

// MixedTypes returns two types of a host group that have different architectures, if its catalog shows any.
func MixedTypes(r fsm.Reader, v *autoscaling.ConfigurationVersion) (first, other autoscaling.MachineType, found bool) {
	for _, wanted := range v.Template.InstanceTypes {
		t := r.Catalog(v.Template.Provider).Type(wanted.Type, "")
		switch {
		case t.Architecture == "":
		case first.Architecture == "":
			first = t
		case t.Architecture != first.Architecture:
			return first, t, true
		}
	}
	return first, other, false
}

// MaxFirstUse bounds how many versions a group remembers the first use of.
const MaxFirstUse = 100
