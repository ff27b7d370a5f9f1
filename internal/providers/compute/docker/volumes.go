package docker

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/containerd/errdefs"
	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/api/types/mount"
	"github.com/moby/moby/api/types/volume"
	"github.com/moby/moby/client"

	"github.com/asctl/as/internal/providers"
)

// ListVolumes implements providers.VolumeLister.
func (p *Provider) ListVolumes(
	ctx context.Context, host string, query providers.VolumeQuery,
) ([]providers.Volume, error) {
	return call(p, host, func(e *engine) ([]providers.Volume, error) { return e.listVolumes(ctx, query) })
}

func (e *engine) listVolumes(ctx context.Context, query providers.VolumeQuery) ([]providers.Volume, error) {
	wantsAll := len(query.Names) == 0 && query.MountedIn == ""
	found, err := e.findVolumes(ctx, query.Names)
	if wantsAll {
		found, err = e.allVolumes(ctx)
	}
	if err != nil {
		return nil, err
	}
	h, err := e.readMounts(ctx, query.MountedIn)
	if err != nil || len(found)+len(h.records) == 0 {
		return nil, err
	}
	containers, err := e.allContainers(ctx)
	if err != nil {
		return nil, err
	}
	if err := h.catchUp(ctx, containers); err != nil {
		return nil, err
	}
	users, err := e.volumeUsers(ctx, containers)
	if err != nil {
		return nil, err
	}
	marked, err := e.readMarks(ctx)
	if err != nil {
		return nil, err
	}
	var sizes map[string]*int64
	if query.Sizes {
		sizes = e.volumeSizes(ctx)
	}
	lastMounts := map[string]*providers.VolumeMount{}
	for _, r := range slices.Backward(h.records.held(query.MountedIn)) {
		if marked.last(r.volume).mark != "" {
			continue
		}
		lastMounts[r.volume] = &providers.VolumeMount{Group: r.group, Path: r.path}
		if query.MountedIn != "" {
			found = append(found, h.volumes[r.volume])
		}
	}
	var volumes []providers.Volume
	for _, v := range found {
		kept := h.records.kept(v.Name)
		goesWithContainer := anonymousName.MatchString(v.Name) && kept == nil && wantsAll
		if isRecord(v) || hasOutputFile(v) || cacheName.MatchString(v.Name) || goesWithContainer {
			continue
		}
		volumes = append(volumes, providers.Volume{
			Name: v.Name, Users: users[v.Name], SizeBytes: sizes[v.Name], Kept: kept, LastMount: lastMounts[v.Name],
			CreateTime: h.records.createTime(v), Mark: marked.last(v.Name).mark, Hostnames: h.records.hostnames(v.Name),
		})
	}
	if query.Ephemeral {
		volumes = append(volumes, h.records.ephemeralVolumes(containers, users)...)
	}
	slices.SortFunc(volumes, func(a, b providers.Volume) int { return cmp.Compare(a.Name, b.Name) })
	return slices.CompactFunc(volumes, func(a, b providers.Volume) bool { return a.Name == b.Name }), nil
}

// createTime returns the engine's time, or that of the volume's first container if it is earlier. Before version 23,
// Docker reports the last change of the volume's top directory.
func (records mountRecords) createTime(v volume.Volume) time.Time {
	created := createTime(v)
	for _, r := range records.of(v.Name) {
		if !r.use && !r.time.IsZero() && r.time.Before(created) {
			created = r.time
		}
	}
	return created.UTC()
}

// isRecord reports whether the provider has created the volume for its labels.
func isRecord(v volume.Volume) bool {
	return strings.HasPrefix(v.Name, "as-") && maps.Equal(v.Options, unprunable)
}

// allVolumes is costly, because the list includes the output of removed containers.
func (e *engine) allVolumes(ctx context.Context) ([]volume.Volume, error) {
	all, err := e.client().VolumeList(ctx, client.VolumeListOptions{})
	if err != nil {
		return nil, e.failed(err, "list volumes")
	}
	return all.Items, nil
}

// findVolumes returns the volumes of these names that exist.
func (e *engine) findVolumes(ctx context.Context, names []string) ([]volume.Volume, error) {
	var volumes []volume.Volume
	for _, name := range slices.Compact(slices.Sorted(slices.Values(names))) {
		found, err := e.client().VolumeInspect(ctx, name, client.VolumeInspectOptions{})
		switch {
		case errdefs.IsNotFound(err):
		case err != nil:
			return nil, e.failed(err, "read volume %s", name)
		case found.Volume.Name == name: // Podman also finds a volume by the start of its name
			volumes = append(volumes, found.Volume)
		}
	}
	return volumes, nil
}

func (e *engine) hasVolume(ctx context.Context, name string) (bool, error) {
	found, err := e.findVolumes(ctx, []string{name})
	return len(found) > 0, err
}

// allContainers returns the host's containers, whoever has created them, by name.
func (e *engine) allContainers(ctx context.Context) ([]container.Summary, error) {
	containers, err := e.client().ContainerList(ctx, client.ContainerListOptions{All: true})
	if err != nil {
		return nil, e.failed(err, "list containers")
	}
	slices.SortFunc(containers.Items, func(a, b container.Summary) int { return cmp.Compare(nameOf(a), nameOf(b)) })
	return containers.Items, nil
}

// volumeUsers returns the containers that mount each volume.
func (e *engine) volumeUsers(
	ctx context.Context, containers []container.Summary,
) (map[string][]providers.VolumeUser, error) {
	owners, err := e.records(ctx, labelOwnership)
	if err != nil {
		return nil, err
	}
	users := map[string][]providers.VolumeUser{}
	for _, c := range containers {
		if isReader(c) {
			continue
		}
		owner := owners.owner(c.ID, entryOf(c.Labels))
		user := providers.VolumeUser{
			MachineID: c.ID, Name: nameOf(c), Cluster: owner.cluster, Incarnation: owner.incarnation,
			Group: groupOf(c.Labels, owner), Instance: owner.instance, Running: !slices.Contains(idleStates, c.State),
		}
		writes := map[string]bool{} // a container may mount a volume twice
		for _, m := range volumeMounts(c.Mounts) {
			writes[m.Source] = writes[m.Source] || !m.ReadOnly
		}
		for name, writable := range writes {
			user.Writable = writable
			users[name] = append(users[name], user)
		}
	}
	return users, nil
}

// idleStates are those of containers without processes. The last three are Podman's, which also has "stopping".
var idleStates = []container.ContainerState{
	container.StateCreated, container.StateExited, container.StateDead, "configured", "initialized", "stopped",
}

func nameOf(c container.Summary) string {
	if len(c.Names) == 0 {
		return c.ID
	}
	return strings.TrimPrefix(c.Names[0], "/")
}

// volumeMounts returns the volumes among a container's mounts, by path.
func volumeMounts(points []container.MountPoint) (mounts []mount.Mount) {
	for _, p := range points {
		if p.Type == mount.TypeVolume {
			mounts = append(mounts, mount.Mount{Type: p.Type, Source: p.Name, Target: p.Destination, ReadOnly: !p.RW})
		}
	}
	slices.SortFunc(mounts, func(a, b mount.Mount) int { return cmp.Compare(a.Target, b.Target) })
	return mounts
}

// measureTimeout bounds a measurement of the volumes, which outlasts the call that has started it.
const measureTimeout = 10 * time.Minute

// volumeSizes returns the sizes of the volumes, or the last known ones if ctx ends first. Concurrent calls share one
// measurement: it reads every directory, and Docker before version 23 refuses a second one.
func (e *engine) volumeSizes(ctx context.Context) map[string]*int64 {
	measured := e.sizeChecks.DoChan("", func() (any, error) {
		measuring, cancel := context.WithTimeout(context.WithoutCancel(ctx), measureTimeout)
		defer cancel()
		return nil, e.measureVolumes(measuring)
	})
	select {
	case <-measured:
	case <-ctx.Done():
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.sizes
}

func (e *engine) measureVolumes(ctx context.Context) error {
	usage, err := e.client().DiskUsage(ctx, client.DiskUsageOptions{Volumes: true, Verbose: true})
	sizes := map[string]*int64{}
	for _, v := range usage.Volumes.Items {
		if v.UsageData != nil && v.UsageData.Size >= 0 {
			sizes[v.Name] = &v.UsageData.Size
		}
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	e.sizes = sizes
	return err
}
