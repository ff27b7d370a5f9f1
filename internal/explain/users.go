package explain

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/storage"
	"github.com/asctl/as/internal/fsm"
)

// UsersOf returns the groups that may use a backing service, such as a database or a broker. Any other group has none:
// a site or a worker stops in the ordinary course of a release.
func UsersOf(r fsm.Reader, g *autoscaling.Group) (users []*autoscaling.Group) {
	if !isBackingService(r, g) {
		return nil
	}
	version := assess.ConfigurationOf(r, g)
	hasData := len(storage.VolumeHomes(r, g, version)) > 0
	isDatabase := g.MaxConnections > 0
	for other := range r.Groups(g.Namespace) {
		var uses bool
		switch {
		case other.Max == 0, other.IsTask(), haveOneImage(version, assess.ConfigurationOf(r, other)):
		case takesTasks(other):
			uses = other.DependsOn(g.ID) || hasData // many files lack depends_on
		default:
			uses = other.DependsOn(g.ID) && isDatabase // a proxy also depends on the site behind it
		}
		if uses {
			users = append(users, other)
		}
	}
	return users
}

// isBackingService reports whether the group is a single server that others reach by a name, and is a database or needs
// no server itself.
func isBackingService(r fsm.Reader, g *autoscaling.Group) bool {
	isApplication := len(g.Balancers) > 0 || takesTasks(g) || g.PreDeploy() != nil
	if isApplication || !g.Exclusive || len(g.ServiceNames) == 0 {
		return false
	}
	if g.MaxConnections > 0 {
		return true
	}
	for other := range r.Groups(g.Namespace) {
		if len(other.ServiceNames) > 0 && g.DependsOn(other.ID) {
			return false
		}
	}
	return true
}

func takesTasks(g *autoscaling.Group) bool { return g.BusyCheck != nil || g.SingleUse }

// haveOneImage reports whether two versions, which may be nil, are of the same application.
func haveOneImage(a, b *autoscaling.ConfigurationVersion) bool {
	return a != nil && b != nil && a.Template.Image == b.Template.Image
}
