package v1

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/admission"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/rpc"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// volumesTimeout is how long a list waits for the hosts. It is well below asctl's timeout for a request.
const volumesTimeout = 8 * time.Second

type volumeService struct {
	pb.UnimplementedVolumeServiceServer
	*api
}

func (s volumeService) ListVolumes(ctx context.Context, req *pb.ListVolumesRequest) (*pb.ListVolumesResponse, error) {
	v, err := s.server.View(ctx, req.GetConsistency())
	if err != nil {
		return nil, err
	}
	namespace, err := listedNamespace(v.Reader, req.GetParent())
	if err != nil {
		return nil, err
	}
	view := volumeView{Reader: v.Reader, call: rpc.CallOf(ctx), namespace: namespace, named: groupsByVolume(v.Reader)}
	response := &pb.ListVolumesResponse{}
	var rows []*pb.Volume
	answers := s.askHosts(ctx, slices.Collect(v.Hosts("")), !req.GetSkipSizes())
	response.EphemeralVolumes = view.ephemeral(answers)
	for _, answer := range answers {
		rows = append(rows, view.rows(answer)...)
		if answer.failure != "" {
			response.UnreachableHosts = append(response.UnreachableHosts, view.unreachable(answer))
		}
	}
	view.addBackups(rows)
	key := func(m *pb.Volume) rpc.Key { return rpc.Key{Text: m.Provider + "\x00" + m.Id + "\x00" + m.Host} }
	page, err := rpc.List(req, rpc.Lister[*pb.Volume, *pb.Volume]{
		Records: rpc.SortedByKey(slices.Values(rows), key), Key: key, Message: func(m *pb.Volume) *pb.Volume { return m },
	})
	response.Volumes = page.Rows
	response.NextPageToken = page.Next
	response.TotalSize = page.Total
	return response, err
}

// hostAnswer has the volumes of a host, or why they are unknown.
type hostAnswer struct {
	host    *autoscaling.Host
	volumes []HostVolume
	failure string
}

// askHosts asks the hosts concurrently. It does not wait for those that are known to be silent.
func (s volumeService) askHosts(ctx context.Context, hosts []*autoscaling.Host, sizes bool) (answers []*hostAnswer) {
	if s.engines == nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, volumesTimeout)
	defer cancel()
	var calls sync.WaitGroup
	for _, h := range hosts {
		if !s.engines.HasVolumes(h.Provider) {
			continue
		}
		answer := &hostAnswer{host: h}
		answers = append(answers, answer)
		switch {
		case h.Missing:
			answer.failure = "its provider no longer reports it"
		case h.IsSilent():
			answer.failure = "it does not respond"
		default:
			calls.Go(func() {
				volumes, err := s.engines.ListVolumes(ctx, h.Provider, h.ID, sizes)
				answer.volumes = volumes
				if err != nil {
					answer.failure = err.Error()
				}
			})
		}
	}
	calls.Wait()
	return answers
}

// providerVolume is a volume's name on all hosts of a provider.
type providerVolume struct{ provider, name string }

// groupsByVolume returns the full names of the groups whose configurations name each volume.
func groupsByVolume(r fsm.Reader) map[providerVolume][]string {
	groups := map[providerVolume][]string{}
	for g := range r.Groups("") {
		v := assess.ConfigurationOf(r, g)
		if v == nil {
			continue
		}
		for name := range autoscaling.Volumes(v.Template.ProviderConfig) {
			key := providerVolume{v.Template.Provider, name}
			groups[key] = append(groups[key], autoscaling.GroupResource(g.Namespace, g.ID))
		}
	}
	return groups
}

// volumeView shows one caller the volumes of a namespace. A volume has no namespace: it is in those of its groups.
type volumeView struct {
	fsm.Reader
	call      *rpc.Call
	namespace string // "": all
	named     map[providerVolume][]string
}

func (v volumeView) unreachable(a *hostAnswer) *pb.ListVolumesResponse_UnreachableHost {
	m := &pb.ListVolumesResponse_UnreachableHost{Name: autoscaling.HostResource(a.host.Provider, a.host.ID)}
	if v.call.Sees(m.Name) {
		m.Reason = a.failure
	}
	return m
}

// rows returns the volumes that the caller sees on a host. Of one that has failed, these are what the state knows.
func (v volumeView) rows(a *hostAnswer) (rows []*pb.Volume) {
	volumes := a.volumes
	if a.failure != "" {
		for home := range v.VolumeHomes() {
			if v.isHome(a.host, home) {
				volumes = append(volumes, HostVolume{Name: home.Name})
			}
		}
	}
	seesHost := v.call.Sees(autoscaling.HostResource(a.host.Provider, a.host.ID))
	for _, volume := range volumes {
		if volume.EphemeralPath != "" {
			continue
		}
		m := &pb.Volume{
			Id: volume.Name, Provider: a.host.Provider, Host: a.host.ID, SizeBytes: volume.SizeBytes,
			KeptPath: volume.KeptPath, KeptBelow: volume.KeptBelow, Unreachable: a.failure != "",
			Groups: v.visibleGroups(a.host, volume), Mount: v.mount(a.host, volume), Mark: volume.mark(),
		}
		for _, u := range volume.Users {
			m.Users = append(m.Users, v.user(u, seesHost))
		}
		isInList := func(group string) bool { return v.namespace == "" || namespaceOf(group) == v.namespace }
		listsAll := seesHost && v.namespace == ""
		if listsAll || slices.ContainsFunc(m.Groups, isInList) {
			rows = append(rows, m)
		}
	}
	return rows
}

// visibleGroups returns the groups of a volume that the caller sees. Any editor can put a name into a configuration, so
// that counts only for a volume that no group has used, and that no hidden group names.
func (v volumeView) visibleGroups(h *autoscaling.Host, volume HostVolume) []string {
	groups := []string{volume.KeptFor, v.mount(h, volume).GetGroup()}
	for _, u := range volume.Users {
		groups = append(groups, v.groupOfUser(u))
	}
	if home := v.VolumeHome(h.Provider, volume.Name); home != nil && v.isHome(h, home) {
		groups = append(groups, v.fullName(home.Group))
	}
	if owner := v.VolumeOwner(h.Provider, volume.Name, h.ID); owner != nil {
		groups = append(groups, autoscaling.GroupResource(owner.Namespace, owner.Group))
	}
	groups = slices.DeleteFunc(groups, func(group string) bool { return group == "" })
	isHidden := func(group string) bool { return !v.call.Sees(group) }
	named := v.named[providerVolume{h.Provider, volume.Name}]
	if len(groups) == 0 && !slices.ContainsFunc(named, isHidden) {
		return named
	}
	slices.Sort(groups)
	return slices.DeleteFunc(slices.Compact(groups), isHidden)
}

// isHome reports whether an exclusive group has mounted the volume on the host, and was not only placed there.
func (v volumeView) isHome(h *autoscaling.Host, home *autoscaling.VolumeHome) bool {
	return home.Provider == h.Provider && home.IsOn(h) && admission.VolumeState(v.Reader, home).HasData()
}

func (v volumeView) user(u VolumeUser, seesHost bool) *pb.Volume_User {
	m := &pb.Volume_User{Writable: u.Writable, Running: u.Running}
	switch group := v.groupOfUser(u); {
	case group != "" && v.call.Sees(group):
		m.Container = u.Name
		m.Group = group
		m.Instance = u.Instance
	case seesHost:
		m.Container = u.Name
	}
	return m
}

// groupOfUser returns the full name of the container's group, or "" if it is not of this cluster.
func (v volumeView) groupOfUser(u VolumeUser) string {
	if c := v.Cluster(); c == nil || u.Cluster != string(c.ID) {
		return ""
	}
	if i := v.FindInstance(autoscaling.InstanceID(u.Instance)); i != nil && u.Group == "" {
		return v.fullName(i.Group)
	}
	return u.Group
}

func (v volumeView) fullName(group autoscaling.UID) string {
	g := v.Group(group)
	if g == nil {
		return ""
	}
	return autoscaling.GroupResource(g.Namespace, g.ID)
}
