package inspect

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess/storage"
	"github.com/asctl/as/internal/core/plan"
	"github.com/asctl/as/internal/providers"
)

// holdShared returns what a group with shared volumes does instead of starting without their data, if it is not
// exclusive. Only its first start waits for a writer that does not list the volume, which may be the program that the
// group is to replace. Later ones warn: a stranger's container must not keep a group from repairing itself.
func (l *launchCheck) holdShared() plan.Fact {
	if l.hereErr != nil {
		return l.retry(l.hereErr)
	}
	if instead := l.decide(l); instead != nil {
		return instead
	}
	volume, writer := l.otherWriter(l.group.Shares)
	if writer != nil && storage.LastServed(l.Reader, l.group) == nil {
		return l.wait(note.VolumeHasStranger(writer.Name, volume, l.i.Host))
	}
	return nil
}

// isPartner reports whether the container is of another group that lists the volume, as the launch's group does.
func (l *launchCheck) isPartner(u providers.VolumeUser, volume string) bool {
	if !l.group.Shares(volume) || u.Cluster != string(l.Reader.Cluster().ID) {
		return false
	}
	var g *autoscaling.Group
	if owner := l.ownedByResource(u.Group, volume, l.i.Host); owner != nil {
		g = l.Reader.GroupByID(owner.Namespace, owner.Group)
	} else if i := l.Reader.FindInstance(autoscaling.InstanceID(u.Instance)); i != nil { // an adopted machine
		g = l.Reader.Group(i.Group)
	}
	return g != nil && g.UID != l.group.UID && g.Namespace == l.group.Namespace && g.Shares(volume)
}
