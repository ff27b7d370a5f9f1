package control

import (
	"slices"
	"strings"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess/storage"
	"github.com/asctl/as/internal/fsm"
)

// HostGroupDenial is the error for a caller below admin@*. action completes "may not".
func HostGroupDenial(principal, action string) error {
	err := autoscaling.Errorf(autoscaling.PermissionDenied,
		"%s may not %s: hosts receive the secrets of every namespace, so that needs admin@*", principal, action)
	err.Metadata = map[string]string{"permission": "ADMINISTER"}
	return err
}

func checkAdministersHosts(tx *fsm.Tx, action string) error {
	if tx.Rights == nil || tx.Rights.AdministersAll() {
		return nil
	}
	return HostGroupDenial(tx.Principal, action)
}

// BelongsToHostGroup reports whether the resource is a host group, is below one, is one of its hosts, or is a
// configuration or a secret that decides what its machines run.
func BelongsToHostGroup(r fsm.Reader, resource string) bool {
	parts := strings.Split(resource, "/")
	if len(parts) == 3 && parts[0] == "hosts" {
		return r.Host(parts[1], parts[2]).IsBought()
	}
	if len(parts) < 4 {
		return false
	}
	n, err := FindNamespace(r, parts[1])
	if err != nil {
		return false
	}
	return slices.ContainsFunc(r.HostGroups(n.ID), func(g *autoscaling.Group) bool {
		switch id := parts[3]; parts[2] {
		case "groups":
			return id == g.ID || id == string(g.UID)
		case "configurations":
			c, err := FindConfiguration(r, ConfigurationName{n.ID, id})
			return err == nil && slices.ContainsFunc(reachableVersions(r, g), func(v *autoscaling.ConfigurationVersion) bool {
				return v != nil && v.Configuration == c.UID
			})
		case "secrets":
			return slices.ContainsFunc(reachableVersions(r, g), func(v *autoscaling.ConfigurationVersion) bool {
				return slices.Contains(secretsOf(v), id)
			})
		}
		return false
	})
}

// reachableVersions returns the versions that the group names, runs or may roll back to. Some may be nil.
func reachableVersions(r fsm.Reader, g *autoscaling.Group) []*autoscaling.ConfigurationVersion {
	versions := append(storage.VersionsInUse(r, g), versionsOf(r, g).named)
	if f := g.Refresh; f != nil {
		versions = append(versions, r.ConfigurationVersion(f.Source.Configuration, f.Source.Version))
	}
	return versions
}
