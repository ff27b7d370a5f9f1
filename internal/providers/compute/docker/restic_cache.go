package docker

import (
	"context"
	"io"
	"regexp"
	"strconv"

	"github.com/moby/moby/api/types/mount"

	"github.com/asctl/as/internal/providers"
)

const (
	cachePrefix = "as-restic-cache-"
	// labelCache shows "asctl cluster down" that the volume has no data of a user.
	labelCache = "as.cache"
	// cachePath has a directory for each repository. Without the volume, it goes with the container.
	cachePath   = "/tmp/cache"
	maxCacheKiB = 256 << 10
)

var cacheName = regexp.MustCompile(`^` + cachePrefix + `[0-9a-f]{12}$`)

// trimScript removes the files in $1 that are a week old, and all if they take more than $2 KiB. It spares what a
// concurrent restic relies on: the directories, and the files that it still writes.
const trimScript = `find "$1" -type f -mtime +6 -exec rm -f {} +
if [ "$(du -sk "$1" | cut -f 1)" -gt "$2" ]; then
	find "$1" -type f ! -name 'tmp-*' -exec rm -f {} +
fi`

func (r *repository) cacheVolume() string { return cachePrefix + shortHash(r.fence.Cluster) }

// withCache calls work with a container that has the host's cache, if the caller is the leader's loop. Such a restic
// does not notice damage to the files that it has read before.
func (r *repository) withCache(ctx context.Context, work func(context.Context, *resticContainer) error) error {
	if onlyReads := r.fence == (providers.Fence{Cluster: r.fence.Cluster}); onlyReads {
		return r.with(ctx, work)
	}
	cache := mount.Mount{
		Type: mount.TypeVolume, Source: r.cacheVolume(), Target: cachePath,
		VolumeOptions: &mount.VolumeOptions{NoCopy: true, Labels: map[string]string{labelCache: "restic"}},
	}
	return r.inContainer(ctx, r.lockName(), []mount.Mount{cache}, func(ctx context.Context, c *resticContainer) error {
		c.hasCache = true
		defer c.trimCache(ctx)
		return work(ctx, c)
	})
}

func (c *resticContainer) trimCache(ctx context.Context) {
	args := []string{"sh", "-c", trimScript, "sh", cachePath, strconv.Itoa(maxCacheKiB)}
	command := pipedCommand{container: c.name, args: args, stdout: io.Discard, stderr: io.Discard}
	_, _ = c.engine.runPiped(ctx, command) // the next call makes up for it
}
