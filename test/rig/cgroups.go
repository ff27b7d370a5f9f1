package rig

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/sys/unix"
)

const (
	cgroupMount = "/sys/fs/cgroup"
	// cgroupPrefix is followed by the PID of the creator, and the machine's own suffix.
	cgroupPrefix = "as-machine-"
)

// hierarchy is a tree of cgroups that this computer has mounted. A machine mounts its own part at the same place.
type hierarchy struct {
	mount       string
	controllers string // as options of mount; empty in version 2
	own         string // the directory of this process's cgroup, or its unifiedParent
}

// hierarchies returns those in which this process has a cgroup. The lines of the file are NUMBER:CONTROLLERS:PATH.
func hierarchies() ([]hierarchy, error) {
	content, err := os.ReadFile("/proc/self/cgroup")
	if err != nil {
		return nil, err
	}
	var found []hierarchy
	for line := range strings.SplitSeq(strings.TrimSpace(string(content)), "\n") {
		fields := strings.SplitN(line, ":", 3)
		mount := filepath.Join(cgroupMount, strings.TrimPrefix(fields[1], "name="))
		if !isCgroup(mount) && fields[1] == "" {
			mount = filepath.Join(cgroupMount, "unified")
		}
		own := filepath.Join(mount, fields[2])
		if mount == cgroupMount {
			own = unifiedParent(own)
		}
		if isCgroup(own) {
			found = append(found, hierarchy{mount: mount, controllers: fields[1], own: own})
		}
	}
	if len(found) == 0 {
		return nil, fmt.Errorf("a machine needs cgroups, and %s has none of this process:\n%s", cgroupMount, content)
	}
	return found, nil
}

// isCgroup asks for the file system, since the tmpfs above the hierarchies takes files of any name.
func isCgroup(directory string) bool {
	var system unix.Statfs_t
	if err := unix.Statfs(directory, &system); err != nil {
		return false
	}
	return system.Type == unix.CGROUP_SUPER_MAGIC || system.Type == unix.CGROUP2_SUPER_MAGIC
}

// cgroups are those of one machine: one in each hierarchy, directly below hierarchy.own. They have no common
// parent of their own, so each machine has the default share of the CPU.
type cgroups struct {
	directories []string
	// table has a line for each, for boot.sh: the directory, the mount point, and the arguments of mount.
	table string
}

func createCgroups() (*cgroups, error) {
	all, err := hierarchies()
	if err != nil {
		return nil, err
	}
	c := new(cgroups)
	for _, h := range all {
		removeAbandoned(h.own)
		if err := c.add(h); err != nil {
			return nil, errors.Join(fmt.Errorf("create the cgroups of a machine: %w", err), c.remove())
		}
	}
	return c, nil
}

func (c *cgroups) add(h hierarchy) error {
	if h.mount == cgroupMount { // there is only version 2
		if err := enableControllers(h.own); err != nil {
			return err
		}
	}
	directory, err := os.MkdirTemp(h.own, fmt.Sprintf("%s%d-", cgroupPrefix, os.Getpid()))
	if err != nil {
		return err
	}
	c.directories = append(c.directories, directory)
	arguments := "-t cgroup2"
	if h.controllers != "" {
		arguments = "-t cgroup -o " + h.controllers
	}
	c.table += fmt.Sprintln(directory, h.mount, arguments)
	if slices.Contains(strings.Split(h.controllers, ","), "cpuset") {
		if err := inheritCPUs(directory); err != nil {
			return err
		}
	}
	return os.Chmod(directory, 0o755) // services that are not root read their limits
}

// inheritCPUs gives a new cpuset the CPUs and the memory nodes of its parent. Without them, it takes no process.
func inheritCPUs(directory string) error {
	for _, file := range []string{"cpuset.cpus", "cpuset.mems"} {
		value, err := os.ReadFile(filepath.Join(filepath.Dir(directory), file))
		if err != nil {
			return err
		}
		if err := os.WriteFile(filepath.Join(directory, file), value, 0o600); err != nil {
			return err
		}
	}
	return nil
}

// remove retries, because a cgroup is busy for a moment after its last process has exited.
func (c *cgroups) remove() error {
	return Retry(context.Background(), func() (err error) {
		for _, directory := range c.directories {
			err = errors.Join(err, removeTree(directory))
		}
		return err
	})
}

// removeTree removes a cgroup and those below it, the deepest first.
func removeTree(directory string) error {
	entries, err := os.ReadDir(directory)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	for _, entry := range entries {
		if entry.IsDir() {
			err = errors.Join(err, removeTree(filepath.Join(directory, entry.Name())))
		}
	}
	return errors.Join(err, os.Remove(directory))
}

// removeAbandoned removes the cgroups of machines whose creator was killed before it could do so.
func removeAbandoned(parent string) {
	entries, _ := os.ReadDir(parent)
	for _, entry := range entries {
		var creator int
		if _, err := fmt.Sscanf(entry.Name(), cgroupPrefix+"%d-", &creator); err != nil {
			continue
		}
		if errors.Is(unix.Kill(creator, 0), unix.ESRCH) {
			_ = removeTree(filepath.Join(parent, entry.Name())) // the next boot tries again
		}
	}
}
