package hetzner

import (
	"cmp"
	"errors"

	"github.com/asctl/as/internal/autoscaling"
)

// Mistakes returns the settings that are valid but are likely to fail, each beginning with its key.
func (s *Settings) Mistakes() []error {
	if len(s.SSHKeys) > 0 {
		return nil
	}
	return []error{errors.New("ssh-keys: name at least one; otherwise Hetzner mails you a root password for each server, " +
		"and that password is expired, which can fail user data")}
}

// GroupWarnings returns what is likely to fail if the group rents its servers here.
func (s *Settings) GroupWarnings(g *autoscaling.GroupSpec) (warnings []string) {
	for _, err := range s.Mistakes() {
		warnings = append(warnings, "its provider lacks "+err.Error())
	}
	zones := g.Zones
	if len(zones) == 0 {
		zones = []autoscaling.Zone{{Name: autoscaling.DefaultZone}}
	}
	for _, z := range zones {
		if network := cmp.Or(z.Network, s.Network); z.Name == autoscaling.DefaultZone && network != "" {
			warnings = append(warnings, "without a zone Hetzner may choose any location, also one that network "+network+
				" does not reach: name the network's locations, as in `zones: [{zone: fsn1}]`")
		}
	}
	return warnings
}
