package docker

import (
	"context"
	"path"
	"slices"

	"github.com/moby/moby/api/types/mount"

	"github.com/asctl/as/internal/providers"
)

// replaceableOOMScore makes a process look larger by nine tenths of the host's memory when the kernel chooses one to kill.
// With a half, a large database still went before a small worker. Raising a score needs no privilege, so rootless engines can
// set it. Lowering that of a database would need one.
const replaceableOOMScore = 900

// limitedOOMScore is that of an instance with a limit. It goes after those that may leak, and before a database: limits say
// nothing about what a database without one has left of the host.
const limitedOOMScore = 700

// oomScoreFor returns the oom_score_adj of a new container. A database keeps the engine's default, and so is killed last. A
// worker or a site may write a volume, too, but is not exclusive or has a pool.
func (e *engine) oomScoreFor(ctx context.Context, spec providers.MachineSpec, mounts []mount.Mount) int {
	isLimited := spec.MemoryMiB > 0
	switch {
	case spec.Job != nil:
		return replaceableOOMScore
	case spec.Exclusive && !spec.Pooled && (isLimited || e.writesVolume(ctx, spec.Image, mounts)):
		return 0
	case isLimited:
		return limitedOOMScore
	}
	return replaceableOOMScore
}

// writesVolume reports whether the container has a writable volume. It is assumed to have one if the image cannot be inspected,
// and its creation then reports what is wrong.
func (e *engine) writesVolume(ctx context.Context, image string, mounts []mount.Mount) bool {
	if slices.ContainsFunc(mounts, func(m mount.Mount) bool { return !m.ReadOnly }) {
		return true
	}
	declared, err := e.declaredVolumes(ctx, image)
	if err != nil {
		return true
	}
	return slices.ContainsFunc(declared, func(target string) bool {
		return !slices.ContainsFunc(mounts, func(m mount.Mount) bool { return path.Clean(m.Target) == target })
	})
}
