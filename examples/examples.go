// Package examples has the manifests and the files of commands that are built into asctl. The first line of each is a comment
// with its summary.
package examples

import "embed"

// Manifests are the files that "asctl example" prints.
//
//go:embed hooks.yaml scale-to-zero.yaml shop.yaml stack.yaml web.yaml worker.yaml commands/*.yaml
var Manifests embed.FS
