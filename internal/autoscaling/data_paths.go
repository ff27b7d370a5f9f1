package autoscaling

import (
	"path"
	"slices"
	"strings"
)

// WithDataPaths returns the paths at which an exclusive group keeps a volume, outer ones first: those that its image
// declares as VOLUME, and the "dataPaths" of its provider_config. An image that declares a path above one of these has
// arranged its data below that by itself, as PostgreSQL does by version.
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
