package v1

import (
	"cmp"

	"github.com/asctl/as/internal/autoscaling"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// mount returns where an exclusive group had the volume last, or nil. The engine knows that before the state does.
func (v volumeView) mount(h *autoscaling.Host, volume HostVolume) *pb.Volume_Mount {
	m := &pb.Volume_Mount{
		Group: cmp.Or(volume.LastGroup, volume.KeptFor),
		Path:  cmp.Or(volume.LastPath, volume.KeptPath),
	}
	home := v.VolumeHome(h.Provider, volume.Name)
	if home != nil && home.Mount.Group != "" && v.isHome(h, home) {
		m.Group = cmp.Or(m.Group, autoscaling.GroupResource(home.Mount.Namespace, home.Mount.Group))
		m.Path = cmp.Or(m.Path, home.Mount.Path)
		isGivenUp := home.Released && h.IsSilent() // otherwise a release only permits a move
		m.Left = home.Left || isGivenUp
	}
	if m.Group == "" || !v.call.Sees(m.Group) {
		return nil
	}
	return m
}

// ephemeral returns one volume for each path of a group whose content goes with the container.
func (v volumeView) ephemeral(answers []*hostAnswer) (rows []*pb.Volume) {
	type groupPath struct{ group, path string }
	seen := map[groupPath]bool{}
	for _, a := range answers {
		for _, volume := range a.volumes {
			if volume.EphemeralPath == "" || len(volume.Users) == 0 {
				continue
			}
			at := groupPath{v.groupOfUser(volume.Users[0]), volume.EphemeralPath}
			if at.group == "" || seen[at] {
				continue
			}
			seen[at] = true
			isInList := v.namespace == "" || namespaceOf(at.group) == v.namespace
			if isInList && v.call.Sees(at.group) {
				rows = append(rows, &pb.Volume{
					Id: volume.Name, Provider: a.host.Provider, Host: a.host.ID,
					Mount: &pb.Volume_Mount{Group: at.group, Path: at.path},
				})
			}
		}
	}
	return rows
}
