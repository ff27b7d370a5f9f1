package docker

import (
	"context"
	"path"
	"slices"

	"github.com/moby/moby/api/types/mount"
)

// replaceableOOMScore makes a process look larger by half of the host's memory when the kernel chooses one to kill.
// Raising a score needs no privilege, so rootless engines can set it. Lowering that of a database would need one.
const replaceableOOMScore = 500

// oomScoreFor returns the oom_score_adj of a new container: one without a writable volume is killed first. If the image
// cannot be inspected, the container keeps the engine's default, and its creation reports what is wrong.
func (e *engine) oomScoreFor(ctx context.Context, image string, mounts []mount.Mount) int {
	if slices.ContainsFunc(mounts, func(m mount.Mount) bool { return !m.ReadOnly }) {
		return 0
	}
	declared, err := e.declaredVolumes(ctx, image)
	if err != nil {
		return 0
	}
	for _, target := range declared {
		if !slices.ContainsFunc(mounts, func(m mount.Mount) bool { return path.Clean(m.Target) == target }) {
			return 0
		}
	}
	return replaceableOOMScore
}
