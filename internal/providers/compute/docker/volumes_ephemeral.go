package docker

import (
	"github.com/moby/moby/api/types/container"

	"github.com/asctl/as/internal/providers"
)

// ephemeralVolumes returns the volumes that go with their containers, although nobody has called them disposable.
func (records mountRecords) ephemeralVolumes(
	containers []container.Summary, users map[string][]providers.VolumeUser,
) (volumes []providers.Volume) {
	for _, c := range containers {
		for _, m := range mountsOf(writer{}, c.Labels, c.Mounts) {
			if anonymousName.MatchString(m.volume) && records.kept(m.volume) == nil {
				volumes = append(volumes, providers.Volume{Name: m.volume, Users: users[m.volume], EphemeralPath: m.path})
			}
		}
	}
	return volumes
}
