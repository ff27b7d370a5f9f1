package docker

import (
	"context"
	"path"

	"github.com/moby/moby/client"

	"github.com/asctl/as/internal/providers"
)

// withEphemeral adds the volumes that the engine has created for containers to those that last.
func (e *engine) withEphemeral(
	ctx context.Context, volumes []providers.Volume, users map[string][]providers.VolumeUser,
) ([]providers.Volume, error) {
	containers, err := e.client().ContainerList(ctx, client.ContainerListOptions{All: true})
	if err != nil {
		return nil, e.failed(err, "list containers")
	}
	isListed := map[string]bool{}
	for _, v := range volumes {
		isListed[v.Name] = true
	}
	for _, c := range containers.Items {
		for _, m := range volumeMounts(c.Mounts) {
			if isListed[m.Source] || m.ReadOnly || !anonymousName.MatchString(m.Source) {
				continue
			}
			isListed[m.Source] = true
			v := providers.Volume{Name: m.Source, Users: users[m.Source], EphemeralPath: path.Clean(m.Target)}
			volumes = append(volumes, v)
		}
	}
	return volumes, nil
}
