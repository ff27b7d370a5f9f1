package docker

import (
	"context"
	"encoding/json"
	"path"
	"slices"
	"strings"
	"unicode"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/api/types/mount"
	"github.com/moby/moby/client"
)

// labelDisposable has a container's disposablePaths in JSON, for the calls that get no specification.
const labelDisposable = "as.disposable"

// disposablePaths get a new volume with each container, which is removed with it.
type disposablePaths []string

func disposableOf(labels map[string]string) (paths disposablePaths) {
	if text := labels[labelDisposable]; text != "" {
		_ = json.Unmarshal([]byte(text), &paths) // else all volumes count as data
	}
	return paths
}

func (paths disposablePaths) contains(target string) bool {
	return slices.ContainsFunc(paths, func(p string) bool { return path.Clean(p) == path.Clean(target) })
}

// has reports whether a container's volume is a disposable one.
func (paths disposablePaths) has(m mount.Mount) bool {
	return paths.contains(m.Target) && anonymousName.MatchString(m.Source)
}

func checkDisposablePaths(paths disposablePaths, named []mount.Mount) error {
	for _, target := range paths {
		if m := mountAt(named, path.Clean(target)); m != nil {
			return invalid("provider_config: %s is in disposablePaths, and has volume %s: remove one of them",
				target, m.Source)
		}
	}
	return checkPaths("disposablePaths", paths)
}

// checkPaths checks the value of a key whose paths get volumes.
func checkPaths(key string, paths []string) error {
	for _, target := range paths {
		isPlain := !strings.Contains(target, ":") && !strings.ContainsFunc(target, unicode.IsControl)
		if !isPlain || !path.IsAbs(target) || path.Clean(target) == "/" {
			return invalid("provider_config: %s: %q must be an absolute path below /, without a colon, such as /data", key, target)
		}
	}
	return nil
}

// configure has the engine create the volumes, as it does those that an image declares.
func (paths disposablePaths) configure(config *container.Config) {
	config.Labels[labelDisposable] = "" // that of the image does not count
	if len(paths) == 0 {
		return
	}
	text, _ := json.Marshal(paths) // strings never fail
	config.Labels[labelDisposable] = string(text)
	config.Volumes = map[string]struct{}{}
	for _, target := range paths {
		config.Volumes[path.Clean(target)] = struct{}{}
	}
}

// removeDisposable follows the removal of a container whose other unnamed volumes had to stay.
func (e *engine) removeDisposable(ctx context.Context, c *container.InspectResponse) {
	paths := disposableOf(c.Config.Labels)
	for _, m := range volumeMounts(c.Mounts) {
		if paths.has(m) {
			_, _ = e.client().VolumeRemove(ctx, m.Source, client.VolumeRemoveOptions{}) // else a prune does
		}
	}
}
