package docker

import (
	"context"
	"crypto/rand"
	"fmt"
	"path"
	"slices"

	"github.com/containerd/errdefs"
	"github.com/moby/moby/api/types/mount"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/providers"
)

// ProvideImage implements providers.ImageProvider.
func (p *Provider) ProvideImage(ctx context.Context, host string, spec providers.MachineSpec) (providers.Image, error) {
	return call(p, host, func(e *engine) (providers.Image, error) {
		chosen, err := e.chooseImage(ctx, spec)
		if err != nil {
			return providers.Image{}, e.blameDisk(ctx, err)
		}
		spec.Image = chosen.name
		declared, err := e.declaredVolumes(ctx, spec.Image)
		if err == nil && spec.Exclusive {
			x, _ := extrasOf(spec) // was validated
			declared = autoscaling.WithDataPaths(declared, x.DataPaths)
			_, err = e.mountsFor(ctx, "", spec)
		}
		return providers.Image{Volumes: declared}, err
	})
}

// declaredVolumes returns the paths of the image's VOLUME instructions, outer ones first.
func (e *engine) declaredVolumes(ctx context.Context, image string) ([]string, error) {
	found, err := e.client().ImageInspect(ctx, image)
	switch {
	case errdefs.IsNotFound(err) && e.pull == pullNever:
		return nil, e.neverPulled(image)
	case errdefs.IsNotFound(err):
		return nil, providers.Errorf(providers.Failed, "host %s: image %s was removed after its pull", e.host, image)
	case err != nil:
		return nil, e.failed(err, "look for image %s", image)
	case found.Config == nil:
		return nil, nil
	}
	return volumePaths(found.Config.Volumes), nil
}

func volumePaths(volumes map[string]struct{}) (paths []string) {
	for declared := range volumes {
		paths = append(paths, path.Join("/", declared))
	}
	slices.Sort(paths)
	return slices.Compact(paths)
}

// mountsFor returns the volumes of a new container: those that its specification names, and the kept ones that lie in
// them. An exclusive one also gets a volume for each other path that its image declares, where the engine would create
// an empty one. Disposable paths are left to the engine.
func (e *engine) mountsFor(ctx context.Context, cluster string, spec providers.MachineSpec) ([]mount.Mount, error) {
	x, _ := extrasOf(spec) // was validated
	c := mountChoice{
		engine: e, by: writer{cluster, spec.Group}, image: spec.Image, disposable: x.DisposablePaths,
		dataPaths: x.DataPaths, chosen: namedMounts(spec),
	}
	if spec.Exclusive {
		return c.forExclusive(ctx)
	}
	if len(c.chosen) == 0 {
		return nil, nil
	}
	h, err := e.readMounts(ctx, cluster)
	if err != nil {
		return nil, err
	}
	c.records = h.records
	return c.withKept(), nil
}

// mountChoice chooses the volumes of one container.
type mountChoice struct {
	engine     *engine
	by         writer
	image      string
	disposable disposablePaths
	dataPaths  []string
	records    mountRecords
	chosen     []mount.Mount // without the kept volumes that come with these
}

func (c *mountChoice) forExclusive(ctx context.Context) ([]mount.Mount, error) {
	if err := c.readRecords(ctx); err != nil {
		return nil, err
	}
	for _, m := range c.chosen {
		if err := c.checkReplacesNoKept(ctx, m); err != nil {
			return nil, err
		}
	}
	declared, err := c.engine.declaredVolumes(ctx, c.image)
	if err != nil {
		return nil, err
	}
	for _, target := range autoscaling.WithDataPaths(declared, c.dataPaths) {
		if mountAt(c.chosen, target) != nil || c.disposable.contains(target) {
			continue
		}
		if err := c.chooseAt(ctx, target); err != nil {
			return nil, err
		}
	}
	return c.withKept(), nil
}

func (c *mountChoice) readRecords(ctx context.Context) error {
	containers, err := c.engine.allContainers(ctx)
	if err != nil {
		return err
	}
	if err := c.engine.recordGroup(ctx, c.by, containers); err != nil {
		return err
	}
	h, err := c.engine.readMounts(ctx, c.by.cluster)
	if err != nil {
		return err
	}
	err = h.catchUp(ctx, containers)
	c.records = h.records
	return err
}

// chooseAt gives a declared path the volume that the group had there, or a new one. If the group has changed the volume
// above the path, a kept volume that lies in that one counts as named.
func (c *mountChoice) chooseAt(ctx context.Context, target string) error {
	mounts := c.withKept()
	below, _ := placeOf(target, mounts)
	last := c.records.lastAt(c.by, target)
	isInSamePlace := last != nil && last.below == below
	if inner := mountAt(mounts, target); inner != nil {
		wasReplaced := isInSamePlace && last.volume != inner.Source
		if !wasReplaced {
			return nil
		}
	}
	m := mount.Mount{Type: mount.TypeVolume, Source: newKeptName(c.by.group), Target: target}
	if last != nil {
		m.Source = last.volume
	}
	c.chosen = append(c.chosen, m)
	place := c.records.placeOfKept(m.Source)
	isKeptForGroup := place != nil && place.below == ""
	if isInSamePlace || isKeptForGroup {
		return nil
	}
	return c.engine.checkHidesNoFiles(ctx, c.image, target, mounts)
}

// newKeptName returns a name that the editors of other groups cannot guess.
func newKeptName(group string) string {
	var random [8]byte
	_, _ = rand.Read(random[:]) // it never fails
	return fmt.Sprintf("kept-%s-%x", path.Base(group), random)
}

// withKept returns the chosen volumes, and the kept ones that lie in them, at any depth, unless their path has another.
func (c *mountChoice) withKept() []mount.Mount {
	places := c.records.keptPlaces(c.by)
	mounts := slices.Clone(c.chosen)
	for n := 0; n < len(mounts); n++ { // ends, because no kept volume is added twice
		outer := mounts[n]
		for _, r := range places {
			if r.below != outer.Source {
				continue
			}
			target := path.Join(outer.Target, r.within)
			isMounted := slices.ContainsFunc(mounts, func(m mount.Mount) bool { return m.Source == r.volume })
			if !isMounted && mountAt(mounts, target) == nil && !c.disposable.contains(target) {
				mounts = append(mounts, mount.Mount{
					Type: mount.TypeVolume, Source: r.volume, Target: target, ReadOnly: outer.ReadOnly,
				})
			}
		}
	}
	return mounts
}

// checkReplacesNoKept refuses a named volume at the path of a kept one, if it cannot have that one's data: it is new,
// or was mounted above or below that path. A mount that the group has had before is allowed, as for a rollback.
func (c *mountChoice) checkReplacesNoKept(ctx context.Context, m mount.Mount) error {
	target := path.Clean(m.Target)
	last := c.records.lastAt(c.by, target)
	kept := c.records.keptPlaces(c.by).latest(func(r mountRecord) bool {
		isLast := last != nil && last.volume == r.volume
		liesInIt := r.below == m.Source && r.path == target
		return isLast || liesInIt
	})
	earlier := c.records.of(m.Source)
	isKnown := slices.ContainsFunc(earlier, func(r mountRecord) bool { return c.by.has(r) && r.path == target })
	if kept == nil || isKnown {
		return nil
	}
	wasInside := slices.ContainsFunc(earlier, func(r mountRecord) bool { return r.below == kept.volume })
	exists, err := c.engine.hasVolume(ctx, m.Source)
	mayHaveData := exists && m.Source != kept.below && !wasInside
	if err != nil || mayHaveData {
		return err
	}
	return invalid("host %s: the data of %s is in volume %s, not in %s: mount \"%[3]s:%[2]s\", "+
		"or a volume that you have created on the host", c.engine.host, target, kept.volume, m.Source)
}
