package versions

import (
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/fsm"
)

// RetainedVersions returns the versions that the group names, may roll back to, or has instances or jobs of.
func RetainedVersions(r fsm.Reader, g *autoscaling.Group) (versions []*autoscaling.ConfigurationVersion) {
	add := func(v *autoscaling.ConfigurationVersion) {
		if v != nil && !slices.Contains(versions, v) {
			versions = append(versions, v)
		}
	}
	named, _ := assess.NamedVersion(r, g)
	add(named)
	if f := g.Refresh; f != nil { // one that has ended can be rolled back, too
		add(r.ConfigurationVersion(f.Source.Configuration, f.Source.Version))
		add(r.ConfigurationVersion(f.EarlierSource.Configuration, f.EarlierSource.Version))
		add(r.ConfigurationVersion(f.Target.Configuration, f.Target.Version))
	}
	for i := range r.InstancesAndJobs(g.UID) {
		add(r.ConfigurationVersion(i.Configuration, i.Version))
	}
	return versions
}

// ImageUse has the ids of those that need an image, in order.
type ImageUse struct {
	Groups []string
	// Configurations name it in their newest version.
	Configurations []string
}

// ImageUses returns the uses of the images that the namespace needs, by their references.
func ImageUses(r fsm.Reader, namespace string) map[string]ImageUse {
	uses := map[string]ImageUse{}
	for g := range r.Groups(namespace) {
		for _, v := range RetainedVersions(r, g) {
			use := uses[v.Template.Image]
			use.Groups = slices.Compact(append(use.Groups, g.ID))
			uses[v.Template.Image] = use
		}
	}
	for c := range r.Configurations(namespace) {
		if v := r.ConfigurationVersion(c.UID, c.Latest); v != nil {
			use := uses[v.Template.Image]
			use.Configurations = append(use.Configurations, c.ID)
			uses[v.Template.Image] = use
		}
	}
	return uses
}
