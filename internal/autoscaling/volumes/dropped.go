package volumes

import (
	"fmt"
	"slices"

	"github.com/asctl/as/internal/autoscaling/note"
)

// The edit that drops a named volume often drops exclusive or shared_volumes with it. A rollback restores only the
// version, since the group's size may no longer allow those fields. So the source of a refresh is still placed with such
// a volume. The group does not follow it, and cannot move or release it: the remedy for each wait is another edit.

// Dropped is a volume that the version mounts, and that its group has stopped following.
type Dropped struct {
	Volume
	GainsWriters   bool // it has had one writer, and the version would write it with several instances
	HasOtherWriter bool // the version would write it beside an exclusive group
}

// DroppedObstacle returns why the version cannot have its dropped volumes, or "".
func (req Request) DroppedObstacle() note.Note {
	for _, v := range req.Dropped {
		isElsewhere := func(other Volume) bool { return other.Home != nil && other.Home.Host != v.Home.Host }
		var problem string
		switch {
		case !v.isOn(v.Host) || !v.Host.IsOpen() || v.State == Moving:
			problem = "it cannot start there now"
		case isElsewhere(req.Dropped[0].Volume) || slices.ContainsFunc(req.Volumes, isElsewhere):
			problem = "its other volumes are elsewhere"
		case v.GainsWriters:
			problem = "that has had one writer, while the group may now have several instances"
		case v.HasOtherWriter:
			problem = "another group now writes that alone"
		default:
			continue
		}
		const format = "the earlier version needs volume %s on host %s, and %s: " +
			"`asctl apply` its files, which restores `exclusive` or `sharedVolumes`, or deploy another version"
		return note.Text(fmt.Sprintf(format, v.Name, v.Home.Host, problem)) // as text, for nodes of every version
	}
	return ""
}

// droppedHost returns the host of the dropped volumes. Only a rollback waits for it: a deploy that advances was asked
// to do without them, and may be the way off a dead host.
func (req Request) droppedHost() Decision {
	if len(req.Dropped) == 0 {
		return Decision{}
	}
	switch why := req.DroppedObstacle(); {
	case why == "":
		return Decision{Kind: OnHost, Host: req.Dropped[0].Host}
	case req.GoesBack:
		return Decision{Kind: Wait, Why: why}
	}
	return Decision{}
}
