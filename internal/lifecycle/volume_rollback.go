package lifecycle

import (
	"fmt"
	"maps"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/autoscaling/volumes"
	"github.com/asctl/as/internal/fsm"
)

// RegainedVolumes returns the volumes that a rollback to the version mounts again, and the group no longer follows. The
// edit that drops a volume often drops exclusive or shared_volumes with it, and a rollback restores only the version.
func RegainedVolumes(r fsm.Reader, g *autoscaling.Group, v *autoscaling.ConfigurationVersion) []volumes.Volume {
	if !g.Refresh.Governs() || !g.Refresh.GoesBack() {
		return nil
	}
	named, _ := NamedVersion(r, g)
	var regained []volumes.Volume
	for _, name := range slices.Sorted(maps.Keys(autoscaling.Volumes(v.Template.ProviderConfig))) {
		home := r.VolumeHome(v.Template.Provider, name)
		isStillMounted, _ := named.Mounts(name)
		if home == nil || isStillMounted || slices.Contains(g.FollowedVolumes(v), name) {
			continue
		}
		wasShared := home.Namespace == g.Namespace
		if !wasShared && home.Group != g.UID {
			continue
		}
		volume := recordedVolume(r, home, "")
		if !wasShared && g.Max > 1 {
			volume.Rival = note.Text(fmt.Sprintf("volume %s has had one writer, and the group now has several instances: "+
				"make it exclusive again, as by `asctl apply` of its earlier files", name))
		}
		regained = append(regained, volume)
	}
	return regained
}
