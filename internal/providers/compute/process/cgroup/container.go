package cgroup

import (
	"os"
	"path/filepath"
)

// OfContainer finds the cgroup of a container without /proc, where systemd's ProtectProc hides the processes of other
// users. Docker and Podman name it after the container's id, in a parent below the root, such as system.slice. It
// returns nil if there is none, as for a container on another machine.
func OfContainer(mount, id string) *Group {
	parents, err := os.ReadDir(filepath.Join(mount, "memory"))
	isUnified := err != nil
	if isUnified {
		parents, _ = os.ReadDir(mount) // without cgroups, nothing is found
	}
	for _, parent := range parents {
		if !parent.IsDir() {
			continue
		}
		for _, name := range []string{"docker-" + id + ".scope", id, "libpod-" + id + ".scope", "libpod-" + id} {
			g := groupAt(mount, filepath.Join(parent.Name(), name), isUnified)
			if _, err := g.Usage(); err == nil {
				return g
			}
		}
	}
	return nil
}

// groupAt returns the group that has the same path in each hierarchy.
func groupAt(mount, path string, isUnified bool) *Group {
	if isUnified {
		directory := filepath.Join(mount, path)
		return &Group{CPU: directory, Account: directory, Memory: directory}
	}
	return &Group{
		CPU:     filepath.Join(mount, "cpu", path),
		Account: filepath.Join(mount, "cpuacct", path),
		Memory:  filepath.Join(mount, "memory", path),
	}
}
