package sim

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/providers"
)

var _ providers.VolumeLister = (*Cloud)(nil)

// volume is a named volume of a host. It has no content, and exists from its first mount on.
type volume struct{ host, name string }

// checkVolumes checks the key volumes of a provider_config.
func checkVolumes(volumes []string) error {
	for _, v := range volumes {
		if name, path, _ := strings.Cut(v, ":"); name == "" || !strings.HasPrefix(path, "/") {
			return providers.Errorf(providers.InvalidConfiguration,
				"provider_config: volume %q must be NAME:PATH, NAME:PATH:ro or NAME:PATH:rw", v)
		}
	}
	return nil
}

// mountAll gives a new machine the volumes of its specification.
func (t *table) mountAll(m *machine, config []byte) {
	if len(config) == 0 {
		return
	}
	writable := autoscaling.Volumes(config)
	for _, name := range slices.Sorted(maps.Keys(writable)) {
		v := volume{m.host, name}
		t.mount(v, m.id, writable[name])
		if t.recording {
			t.records = appendMount(t.records, v, m.id, writable[name])
		}
	}
}

// mount creates the volume if it is missing. The machine's id may be empty.
func (t *table) mount(v volume, id string, writable bool) {
	if t.volumes[v] == nil {
		t.volumes[v] = map[string]bool{}
	}
	if id != "" {
		t.volumes[v][id] = writable
	}
}

// usersOf returns the ids of the machines that mount the volume, and forgets those that are gone.
func (t *table) usersOf(v volume) []string {
	maps.DeleteFunc(t.volumes[v], func(id string, _ bool) bool { return t.byPlatformID(id) == nil })
	return slices.Sorted(maps.Keys(t.volumes[v]))
}

func (t *table) sortedVolumes() []volume {
	return slices.SortedFunc(maps.Keys(t.volumes), func(a, b volume) int {
		return strings.Compare(a.host+"/"+a.name, b.host+"/"+b.name)
	})
}

func appendMount(b []byte, v volume, id string, writable bool) []byte {
	start, mode := len(b), "ro"
	if writable {
		mode = "rw"
	}
	b = append(b, 'v')
	for _, s := range [...]string{v.host, v.name, id, mode} {
		b = appendText(b, s)
	}
	return appendSum(b, start)
}

func (t *table) appendVolumes(b []byte) []byte {
	for _, v := range t.sortedVolumes() {
		b = appendMount(b, v, "", false)
		for _, id := range t.usersOf(v) {
			b = appendMount(b, v, id, t.volumes[v][id])
		}
	}
	return b
}

// ListVolumes implements providers.VolumeLister. It knows no sizes.
func (c *Cloud) ListVolumes(ctx context.Context, host string, query providers.VolumeQuery) ([]providers.Volume, error) {
	if err := c.admit(ctx); err != nil {
		return nil, err
	}
	if !c.hasHost(host) {
		return nil, providers.Errorf(providers.Unavailable, "sim: host %q does not exist", host)
	}
	return ask(ctx, c, func(t *table, now int64) (found []providers.Volume, _ error) {
		for v := range t.volumes {
			isWanted := len(query.Names) == 0 || slices.Contains(query.Names, v.name)
			if v.host == host && isWanted {
				found = append(found, t.describeVolume(v, now))
			}
		}
		slices.SortFunc(found, func(a, b providers.Volume) int { return strings.Compare(a.Name, b.Name) })
		return found, nil
	})
}

func (t *table) describeVolume(v volume, now int64) providers.Volume {
	described := providers.Volume{Name: v.name}
	for _, id := range t.usersOf(v) {
		m := t.byPlatformID(id).describe(now)
		described.Users = append(described.Users, providers.VolumeUser{
			MachineID: id, Name: id, Cluster: m.Cluster, Incarnation: m.Incarnation, Group: m.Group, Instance: m.Instance,
			Writable: t.volumes[v][id], Running: m.State == providers.MachineRunning || m.State == providers.MachineParked,
		})
	}
	return described
}
