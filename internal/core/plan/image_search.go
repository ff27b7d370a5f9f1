package plan

import (
	"errors"
	"fmt"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/storage"
	"github.com/asctl/as/internal/core/assess/versions"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
)

// ImageQuery asks for the image that a group would run with a template. The namespace and the group need not exist.
type ImageQuery struct {
	Namespace, Group string
	Template         autoscaling.Template
	NewVersion       bool // the template is not that of the version that the group names
	Pull             bool
}

// ImageSearch says which image that is, and where to look for it.
type ImageSearch struct {
	Spec  providers.MachineSpec
	Hosts []string // at least one, in order of preference
	// IsNew is set for a new version, whose launch may pull although its host has a copy.
	IsNew bool
}

// SearchForImage returns the search that answers the query, or why none can.
func SearchForImage(r fsm.Reader, q ImageQuery, open providers.OpenSecret) (ImageSearch, error) {
	t := &q.Template
	g := r.GroupByID(q.Namespace, q.Group)
	if g == nil {
		g = &autoscaling.Group{Meta: autoscaling.Meta{Namespace: q.Namespace, ID: q.Group}}
	}
	v, _ := assess.NamedVersion(r, g)
	hasImage := v != nil && v.Template.Provider == t.Provider && v.Template.Image == t.Image
	hasLogin := hasImage && v.Template.ImagePullSecret == t.ImagePullSecret
	s := ImageSearch{IsNew: q.NewVersion || !hasLogin}
	if s.IsNew {
		v = &autoscaling.ConfigurationVersion{Template: *t}
	}
	s.Spec = PinnedSpec(g, v)
	s.Spec.ImageDigest = versions.ExpectedDigest(r, g, v)
	s.Spec.Namespace = q.Namespace
	s.Spec.PullSecret = nil
	if t.ImagePullSecret != "" {
		login, problem := openSecret(r, q.Namespace, t.ImagePullSecret, open)
		if problem != "" {
			return s, errors.New(problem.String())
		}
		if q.Pull || hasLogin { // a viewer must not choose the registry that gets a secret
			s.Spec.PullSecret = login
		}
	}
	s.Hosts = s.chooseHosts(r, g, v)
	if len(s.Hosts) == 0 {
		return s, fmt.Errorf("provider %s has no responding host that could run it", t.Provider)
	}
	return s, nil
}

// chooseHosts returns the responding hosts on which the group may run: first those of its volumes and instances.
func (s ImageSearch) chooseHosts(r fsm.Reader, g *autoscaling.Group, v *autoscaling.ConfigurationVersion) []string {
	ofVolumes := map[string]bool{}
	for _, home := range storage.VolumeHomes(r, g, v) {
		if r.Host(home.Provider, home.Host) != nil {
			ofVolumes[home.Host] = true
		}
	}
	ofInstances := map[string]bool{}
	for i := range r.Instances(g.UID) {
		if i.Provider == v.Template.Provider && i.Host != "" {
			ofInstances[i.Host] = true
		}
	}
	rented := r.HostGroup(v.Template.Provider)
	mayRent := rented != nil && rented.HostGroup.Serves(g.Namespace)
	var own, others []string
	for h := range r.Hosts(v.Template.Provider) {
		switch {
		case h.Missing, h.IsSilent(), !g.MayRunOn(v, h):
		case ofVolumes[h.ID], ofInstances[h.ID]:
			own = append(own, h.ID)
		case h.Cordoned, h.IsBought() && !mayRent:
		default:
			others = append(others, h.ID)
		}
	}
	staysAsItRuns := !s.IsNew && len(ofInstances) > 0
	isPlaced := staysAsItRuns || len(ofVolumes) > 0
	if isPlaced && s.Spec.ImageDigest == "" { // the tag may name another image elsewhere
		return own
	}
	return slices.Concat(own, others)
}
