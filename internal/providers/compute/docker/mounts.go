package docker

import (
	"context"
	"crypto/rand"
	"fmt"
	"path"
	"slices"

	"github.com/containerd/errdefs"
	"github.com/moby/moby/api/types/mount"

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
		return nil, invalid("host %s: image %s does not exist, and the provider pulls none", e.host, image)
	case errdefs.IsNotFound(err):
		return nil, providers.Errorf(providers.Failed, "host %s: image %s was removed after its pull", e.host, image)
	case err != nil:
		return nil, e.failed(err, "look for image %s", image)
	case found.Config == nil:
		return nil, nil
	}
	var paths []string
	for declared := range found.Config.Volumes {
		paths = append(paths, path.Join("/", declared))
	}
	slices.Sort(paths)
	return slices.Compact(paths), nil
}

// mountsFor returns the volumes of a new container: those that its specification names, and the kept ones that lie in
// them. An exclusive one also gets a kept volume for each other path that its image declares, where the engine would
// create an empty one.
func (e *engine) mountsFor(ctx context.Context, cluster string, spec providers.MachineSpec) ([]mount.Mount, error) {
	named := namedMounts(spec)
	if len(named) == 0 && !spec.Exclusive {
		return nil, nil
	}
	by := writer{cluster, spec.Group}
	if spec.Exclusive {
		if err := e.recordGroup(ctx, by); err != nil {
			return nil, err
		}
	}
	records, err := e.mountRecords(ctx)
	if err != nil {
		return nil, err
	}
	records = records.ownFirst(by)
	mounts := records.withKept(named)
	if !spec.Exclusive {
		return mounts, nil
	}
	for _, m := range named {
		if err := e.checkReplacesNoKept(ctx, records, by, m); err != nil {
			return nil, err
		}
	}
	declared, err := e.declaredVolumes(ctx, spec.Image)
	if err != nil {
		return nil, err
	}
	for _, target := range declared {
		if mountAt(mounts, target) != nil {
			continue
		}
		m := mount.Mount{Type: mount.TypeVolume, Source: newKeptName(spec.Group), Target: target}
		isOwn := func(r mountRecord) bool { return by.is(r.writer) && r.path == target && r.below == "" }
		if r := records.newestKept(isOwn); r != nil {
			m.Source = r.volume
		} else if err := e.checkHidesNoFiles(ctx, spec.Image, target, mounts); err != nil {
			return nil, err
		}
		mounts = records.withKept(append(mounts, m))
	}
	return mounts, nil
}

// newKeptName returns a name that the editors of other groups cannot guess.
func newKeptName(group string) string {
	var random [8]byte
	_, _ = rand.Read(random[:]) // it never fails
	return fmt.Sprintf("kept-%s-%x", path.Base(group), random)
}

// withKept adds the kept volumes that lie in the mounted ones, at any depth, unless another volume has their path.
func (records mountRecords) withKept(mounts []mount.Mount) []mount.Mount {
	mounts = slices.Clone(mounts)
	for n := 0; n < len(mounts); n++ { // ends, because no kept volume is added twice
		outer := mounts[n]
		for _, r := range records {
			if r.below != outer.Source || !isUnnamed(r.volume) {
				continue
			}
			target := path.Join(outer.Target, r.within)
			isMounted := slices.ContainsFunc(mounts, func(m mount.Mount) bool { return m.Source == r.volume })
			if !isMounted && mountAt(mounts, target) == nil {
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
func (e *engine) checkReplacesNoKept(ctx context.Context, records mountRecords, by writer, m mount.Mount) error {
	target := path.Clean(m.Target)
	isKnown := func(r mountRecord) bool { return by.is(r.writer) && r.path == target && r.volume == m.Source }
	kept := records.newestKept(func(r mountRecord) bool {
		isRelated := by.is(r.writer) || r.below == m.Source
		return isRelated && r.path == target
	})
	if kept == nil || slices.ContainsFunc(records, isKnown) {
		return nil
	}
	wasInside := slices.ContainsFunc(records, func(r mountRecord) bool {
		return r.volume == m.Source && r.below == kept.volume
	})
	exists, err := e.hasVolume(ctx, m.Source)
	mayHaveData := exists && m.Source != kept.below && !wasInside
	if err != nil || mayHaveData {
		return err
	}
	return invalid("host %s: the data of %s is in volume %s, not in %s: mount \"%[3]s:%[2]s\", "+
		"or a volume that you have created on the host", e.host, target, kept.volume, m.Source)
}
