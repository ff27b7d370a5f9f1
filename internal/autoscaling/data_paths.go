package autoscaling

import (
	"path"
	"slices"
	"strings"
)

// An exclusive group never runs two containers at once, so it can hand data from one to the next: for each VOLUME of its image,
// it mounts the same volume again. Some images, such as Redis 8, declare no VOLUME for their data. The setting "dataPaths" in
// provider_config names such directories, and they are then treated like a VOLUME.

// WithDataPaths returns the paths at which an exclusive group keeps a volume, outer ones first: the image's VOLUME paths
// (declared), and dataPaths. It omits an entry of dataPaths that lies within a declared path. Such an image arranges its data
// below that VOLUME by itself, as PostgreSQL does by version.
func WithDataPaths(declared, dataPaths []string) []string {
	paths := slices.Clone(declared)
	for _, target := range dataPaths {
		target = path.Clean(target)
		if !slices.ContainsFunc(declared, func(outer string) bool { return PathContains(outer, target) }) {
			paths = append(paths, target)
		}
	}
	slices.Sort(paths)
	return slices.Compact(paths)
}

// PathContains reports whether a clean path is the outer one, or lies below it.
func PathContains(outer, inner string) bool {
	return outer == "/" || strings.HasPrefix(inner+"/", outer+"/")
}
