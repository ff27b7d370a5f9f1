package control

import (
	"cmp"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/fsm"
)

// Why a host group refuses a request.
const (
	followsNeed  = "its desired capacity follows the need for hosts; change min_size, max_size or host_group.spare"
	ownsMachines = "it rents and deletes its machines itself; `asctl host add` adds a fixed host"
	keepsNoHost  = "it rents and deletes its machines itself; `asctl instance protect` keeps one, and `asctl host drain` empties it"
)

// checkNoHostGroup refuses a request that a host group does not take.
func checkNoHostGroup(g *autoscaling.Group, what, why string) error {
	if g.HostGroup == nil {
		return nil
	}
	err := autoscaling.Errorf(autoscaling.WrongState, "host group %s refuses %s: %s", g.ID, what, why)
	err.Resource = groupResource(g)
	return err
}

// checkHostGroup checks host_group against the state. was is nil for a new group.
func (o Operations) checkHostGroup(tx *fsm.Tx, g, was *autoscaling.Group) error {
	switch {
	case was != nil && (g.HostGroup == nil) != (was.HostGroup == nil):
		return autoscaling.FieldErrorf("host_group", "cannot be added to a group or taken from it: create another group")
	case g.HostGroup == nil:
		return nil
	case was == nil:
		return cmp.Or(checkAdministersHosts(tx, "create a host group"), o.checkNewHostGroup(tx.Reader, g))
	case g.HostGroup.Provider != was.HostGroup.Provider:
		return autoscaling.FieldErrorf("host_group.provider", "cannot be changed: create another group")
	}
	return nil
}

func (o Operations) checkNewHostGroup(r fsm.Reader, g *autoscaling.Group) error {
	provider := g.HostGroup.Provider
	switch other := r.HostGroup(provider); {
	case o.TakesHosts != nil && !o.TakesHosts(provider, ""):
		return autoscaling.FieldErrorf("host_group.provider", "%q takes no hosts: name a provider of type docker", provider)
	case other != nil:
		return autoscaling.Errorf(autoscaling.InUse, "provider %s can have only one host group, and has %s in namespace %s",
			provider, other.ID, other.Namespace)
	case g.Desired != g.Min:
		return checkNoHostGroup(g, "desired_capacity", followsNeed)
	}
	return nil
}

// checkHostVersion refuses a host group a version, which may be nil, whose machines cannot be its hosts.
func (o Operations) checkHostVersion(r fsm.Reader, g *autoscaling.Group, v *autoscaling.ConfigurationVersion) error {
	if g.HostGroup == nil || v == nil {
		return nil
	}
	provider := v.Template.Provider
	suits := o.TakesHosts == nil || o.TakesHosts(g.HostGroup.Provider, provider)
	if !suits || r.HostGroup(provider) != nil {
		return autoscaling.Errorf(autoscaling.InvalidArgument, "host group %s cannot use the machines of provider %s: "+
			"docker needs those of a cloud, libvirt or a plugin, and sim those of another sim", g.ID, provider)
	}
	return autoscaling.ValidateHostTemplate(g, &v.Template)
}

// checkHostVersions checks the versions that host groups name, once a configuration's change is put.
func (o Operations) checkHostVersions(r fsm.Reader, c *autoscaling.Configuration) (err error) {
	for _, g := range r.HostGroups(c.Namespace) {
		if named, _ := assess.NamedVersion(r, g); g.Configuration.ID == c.ID {
			err = cmp.Or(err, o.checkHostVersion(r, g, named))
		}
	}
	return err
}

// boughtHostRefusal refuses to remove or replace a bought host as an added one is.
func boughtHostRefusal(r fsm.Reader, h *autoscaling.Host) error {
	g := r.Group(h.Bought.Group)
	if g == nil { // after a restore
		return hostRefusal(autoscaling.WrongState, h, "host %s belongs to a host group that the state lacks", h.ID)
	}
	return hostRefusal(autoscaling.WrongState, h,
		"host %[1]s belongs to host group %[2]s: run `asctl instance remove %[2]s/%[1]s -n %[3]s`", h.ID, g.ID, g.Namespace)
}

// checkBoughtHost checks a caller's change of a host that may be bought.
func checkBoughtHost(r fsm.Reader, h, was *autoscaling.Host) error {
	switch {
	case h.IsBought() && h.Settings != was.Settings:
		return hostRefusal(autoscaling.WrongState, h, "host %s has the settings of its host group: "+
			"change hostGroup in the manifest, and run `asctl apply`", h.ID)
	case h.Bought.Leaving && h.Drain == nil:
		return hostRefusal(autoscaling.WrongState, h, "the drain of host %s cannot be ended: its machine is given back", h.ID)
	}
	return nil
}
